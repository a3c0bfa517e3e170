---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# An update that goes on would put them back
- name: Wait until AWX does not read the inventory source
  ansible.builtin.uri:
    url: "{{ __schedule_awx_url }}inventory_sources/{{ __schedule_awx_source.id }}/"
  no_log: true
  register: __schedule_awx_now
  until: __schedule_awx_now.json.status | default('') not in ['new', 'pending', 'waiting', 'running']
  retries: "{{ __schedule_awx_update_timeout // 5 + 12 }}"
  delay: 5

- name: Remove the topologies of the inventory source
  ansible.builtin.uri:
    url: "{{ __schedule_awx_url }}inventory_sources/{{ __schedule_awx_source.id }}/hosts/"
    method: DELETE
    status_code: [202, 204]
  # The token is in a header, which is shown otherwise
  no_log: true
  # So that the tasks tell the truth, the one below says that there was a change, in check mode too
  changed_when: false

- name: Remove the inventory source
  awx.awx.inventory_source:
    name: "{{ __schedule_awx_source.id | string }}"
    inventory: "{{ __schedule_awx_inventory.id | string }}"
    state: absent
  register: __schedule_awx_removed
  # A source that cannot be read is read again before each job
  until: __schedule_awx_removed is not failed or 'running jobs' not in __schedule_awx_removed.msg
  retries: "{{ __schedule_awx_update_timeout // 5 + 12 }}"
  delay: 5
