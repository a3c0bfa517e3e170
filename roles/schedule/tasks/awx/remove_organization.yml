---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# AWX deletes an inventory in the background
- name: Wait until AWX has removed the inventory
  ansible.builtin.set_fact:
    __schedule_awx_inside: >-
      {{ lookup('ansible.builtin.url', *__schedule_awx_addresses, wantlist=true, **__schedule_awx_request)
         | map('from_json') | map(attribute='count') }}
  until: ansible_check_mode or __schedule_awx_inside[0] == 0
  retries: 12
  delay: 5
  vars:
    __schedule_awx_kinds: >-
      {{ ['inventories', 'credentials', 'execution_environments', 'job_templates', 'notification_templates', 'projects', 'teams', 'users',
          'workflow_job_templates'] }}
    __schedule_awx_addresses: >-
      {{ __schedule_awx_kinds
         | map('regex_replace', '(.+)', __schedule_awx_url ~ 'organizations/' ~ __schedule_awx_found.organization.id ~ '/\1/') }}

- name: Remove the organization if nothing else is in it
  awx.awx.organization:
    name: "{{ __schedule_awx_found.organization.id | string }}"
    state: absent
  when: __schedule_awx_count == __schedule_awx_removable
  vars:
    __schedule_awx_count: "{{ __schedule_awx_inside | sum }}"
    __schedule_awx_removable: >-
      {{ __schedule_awx_ours | length + __schedule_awx_own_operations | length + __schedule_awx_removed_credentials.results | length
         + __schedule_awx_copies | selectattr('organization', 'eq', __schedule_awx_found.organization.id) | length
         if ansible_check_mode else 0 }}
    __schedule_awx_ours: >-
      {{ ['execution_environment', 'inventory', 'job_template', 'project'] | map('extract', __schedule_awx_found)
         | selectattr('description', 'defined') | selectattr('description', 'eq', __schedule_awx_mark) }}
