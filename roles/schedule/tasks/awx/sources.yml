---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Read all inventory sources
  ansible.builtin.set_fact:
    __schedule_awx_earlier: "{{ __schedule_awx_present_sources }}"

- name: Create an inventory source for each inventory file
  awx.awx.inventory_source:
    name: "{{ item }}"
    description: "{{ __schedule_awx_mark }}"
    inventory: "{{ __schedule_awx_inventory.id | string }}"
    organization: "{{ __schedule_awx_organization_id }}"
    source: scm
    source_project: "{{ __schedule_awx_applied_project.id | string }}"
    source_path: "{{ item }}"
    execution_environment: "{{ __schedule_awx_execution_environment.id | string }}"
    overwrite: true
    overwrite_vars: true
    update_on_launch: true
    update_cache_timeout: "{{ __schedule_awx_cache }}"
    timeout: "{{ __schedule_awx_update_timeout }}"
    source_vars: "{{ __schedule_awx_environment }}"
  loop: "{{ __schedule_awx_inventories }}"
  register: __schedule_awx_applied_sources
  when: __schedule_awx_up_to_date | selectattr('name', 'eq', item) | selectattr('source_path', 'eq', item) | length == 0
  vars:
    # Environment variables for the update. AWX sets the collections path in a way that ansible-core 2.19 and newer
    # ignore.
    __schedule_awx_environment: >-
      {{ __schedule_awx_common | combine({} if item in __schedule_awx_cluster_files else __schedule_awx_strict) }}
    # AWX would otherwise skip an unreadable file in a directory, and remove its hosts
    __schedule_awx_strict:
      ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED: "true"
    __schedule_awx_common:
      ANSIBLE_COLLECTIONS_PATH: /runner/requirements_collections:/usr/share/ansible/collections
      SELFHEAL_CLUSTER_DISCOVER: "false"
    __schedule_awx_up_to_date: >-
      {{ __schedule_awx_earlier | selectattr('description', 'eq', __schedule_awx_mark) | selectattr('source', 'eq', 'scm')
         | selectattr('source_project', 'eq', __schedule_awx_applied_project.id | int)
         | selectattr('execution_environment', 'eq', __schedule_awx_execution_environment.id | int)
         | selectattr('overwrite') | selectattr('overwrite_vars') | selectattr('update_on_launch')
         | selectattr('update_cache_timeout', 'eq', __schedule_awx_cache) | selectattr('timeout', 'eq', __schedule_awx_update_timeout)
         | selectattr('source_vars', 'eq', __schedule_awx_environment | to_json) }}

- name: Read the inventory sources again, including the new ones
  ansible.builtin.set_fact:
    __schedule_awx_known: "{{ __schedule_awx_present_sources }}"

- name: Select the inventory sources of the listed files, in order
  ansible.builtin.set_fact:
    __schedule_awx_sources: "{{ __schedule_awx_inventories | select('in', __schedule_awx_by_name) | map('extract', __schedule_awx_by_name) }}"
  vars:
    __schedule_awx_by_name: "{{ dict(__schedule_awx_known | map(attribute='name') | zip(__schedule_awx_known)) }}"

- name: Remove each inventory source whose file is no longer listed
  ansible.builtin.include_tasks: awx/remove_source.yml
  loop: "{{ __schedule_awx_obsolete }}"
  loop_control:
    loop_var: __schedule_awx_source
    label: "{{ __schedule_awx_source.name }}"

# If a topology moves to another file, updating its old source deletes it. All sources but the last are therefore
# updated twice.
- name: Update the inventory sources that are new, failed or outdated
  ansible.builtin.include_tasks: awx/update_source.yml
  loop: "{{ __schedule_awx_sources + (__schedule_awx_sources[:-1] if __schedule_awx_was_updated else []) }}"
  loop_control:
    loop_var: __schedule_awx_source
    label: "{{ __schedule_awx_source.name }}"
  when:
    - not ansible_check_mode
    - >-
      __schedule_awx_obsolete | length > 0 or __schedule_awx_source.name in __schedule_awx_changed or __schedule_awx_update.changed
      or __schedule_awx_applied_image.changed or __schedule_awx_source.status in ['never updated', 'failed', 'error', 'canceled']
  vars:
    __schedule_awx_changed: "{{ __schedule_awx_applied_sources.results | selectattr('changed') | map(attribute='item') }}"
    __schedule_awx_was_updated: "{{ __schedule_awx_known | selectattr('status', 'eq', 'successful') | length > 0 }}"
