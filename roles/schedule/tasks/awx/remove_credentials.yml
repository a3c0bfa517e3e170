---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Each credential belongs to its schedule's organization and has its own credential type
- name: Remove each credential
  awx.awx.credential:
    name: "{{ item.id | string }}"
    credential_type: "{{ item.credential_type | string }}"
    state: absent
  loop: >-
    {{ (lookup('ansible.builtin.url', __schedule_awx_url ~ 'credentials/' ~ __schedule_awx_marked, **__schedule_awx_request) | from_json).results
       | rejectattr('credential_type', 'eq', __schedule_awx_kept_type) | rejectattr('name', 'in', __schedule_awx_kept_names) }}
  loop_control:
    label: "{{ item.name }}"
  register: __schedule_awx_removed_credentials

- name: Remove each credential type
  awx.awx.credential_type:
    name: "{{ item.id | string }}"
    state: absent
  loop: >-
    {{ (lookup('ansible.builtin.url', __schedule_awx_url ~ 'credential_types/' ~ __schedule_awx_marked, **__schedule_awx_request) | from_json).results
       | rejectattr('id', 'eq', __schedule_awx_kept_type) }}
  loop_control:
    label: "{{ item.name }}"
