---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Compare the inventory sources with the listed files
  selfheal.cluster.schedule_step:
    step: plan_sources
    data:
      cache: "{{ __schedule_awx.cache }}"
  register: __schedule_awx_differing

- name: Create an inventory source for each inventory file
  awx.awx.inventory_source:
    name: "{{ __schedule_item.path }}"
    description: "{{ __schedule_awx.mark }}"
    inventory: "{{ __schedule_awx_ids.inventory }}"
    organization: "{{ __schedule_awx_ids.organization }}"
    source: scm
    source_project: "{{ __schedule_awx_ids.project }}"
    source_path: "{{ __schedule_item.path }}"
    execution_environment: "{{ __schedule_awx_ids.execution_environment }}"
    overwrite: true
    overwrite_vars: true
    update_on_launch: true
    update_cache_timeout: "{{ __schedule_awx.cache }}"
    timeout: "{{ __schedule_awx_update_timeout }}"
    source_vars: "{{ __schedule_item.environment }}"
  loop: "{{ __schedule_awx_differing.sources }}"
  loop_control:
    loop_var: __schedule_item
    label: "{{ __schedule_item.path }}"
  register: __schedule_awx_applied_sources
  changed_when: __schedule_awx_applied_sources is changed and not __schedule_is_trial

- name: Find the inventory sources to remove and to update
  selfheal.cluster.schedule_step:
    step: plan_updates
    data:
      changed_paths: "{{ __schedule_awx_applied_sources.results | select('changed') | map(attribute='__schedule_item.path') }}"
      is_outdated: "{{ __schedule_awx_project_update is changed or __schedule_awx_applied_image is changed }}"
  register: __schedule_awx_sources

- name: Remove each inventory source that is a duplicate, or whose file is no longer listed
  ansible.builtin.include_tasks: awx/remove_source.yml
  loop: "{{ __schedule_awx_sources.obsolete }}"
  loop_control:
    loop_var: __schedule_awx_source
    label: "{{ __schedule_awx_source.name }}"

- name: Update the inventory sources that are new, failed or outdated
  ansible.builtin.include_tasks: awx/update_source.yml
  loop: "{{ __schedule_awx_sources.updates }}"
  loop_control:
    loop_var: __schedule_awx_source
    label: "{{ __schedule_awx_source.name }}"
