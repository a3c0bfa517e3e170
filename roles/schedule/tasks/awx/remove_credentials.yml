---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Find the credentials that no job needs
  selfheal.cluster.schedule_step:
    step: find_obsolete_credentials
  register: __schedule_awx_obsolete

- name: Remove each credential
  awx.awx.credential:
    name: "{{ __schedule_item.id }}"
    credential_type: "{{ __schedule_item.credential_type }}"
    state: absent
  loop: "{{ __schedule_awx_obsolete.credentials }}"
  loop_control:
    loop_var: __schedule_item
    label: "{{ __schedule_item.name }}"

- name: Remove each credential type
  awx.awx.credential_type:
    name: "{{ __schedule_item.id }}"
    state: absent
  loop: "{{ __schedule_awx_obsolete.types }}"
  loop_control:
    loop_var: __schedule_item
    label: "{{ __schedule_item.name }}"
