---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Create the inventory
  awx.awx.inventory:
    name: "{{ schedule_name }}"
    description: "{{ __schedule_awx_mark }}"
    organization: "{{ __schedule_awx_organization_id }}"
    # If this is omitted, check mode reports a change
    kind: ""
    variables: "{{ __schedule_awx_variables | combine(__schedule_awx_memory) if __schedule_awx_lacks_memory else omit }}"
  register: __schedule_awx_applied_inventory
  when:
    - __schedule_awx_organization_id != ''
    - not __schedule_awx_found.inventory or __schedule_awx_lacks_memory
  vars:
    # The job may have an older collection, which reads only topology_memory. A topology's own value wins over this one.
    __schedule_awx_memory:
      topology_memory: "{{ '{{ converge_default_memory | default(none) }}' }}"
    __schedule_awx_variables: "{{ __schedule_awx_found.inventory.variables | default('') | from_yaml or {} }}"
    __schedule_awx_lacks_memory: "{{ schedule_memory_path is truthy and 'topology_memory' not in __schedule_awx_variables }}"

- name: Create the sources of the inventory
  ansible.builtin.include_tasks: awx/sources.yml
  vars:
    # Each use of this variable queries AWX again
    __schedule_awx_present_sources: >-
      {{ (lookup('ansible.builtin.url', __schedule_awx_url ~ 'inventories/' ~ __schedule_awx_inventory.id ~ '/inventory_sources/?page_size=200',
                 **__schedule_awx_request) | from_json).results }}
  when:
    - __schedule_awx_execution_environment.id is defined
    - __schedule_awx_inventory.id is defined
    - __schedule_awx_applied_project.id is defined
