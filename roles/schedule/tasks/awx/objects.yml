---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Create the account for the state
  ansible.builtin.include_tasks: awx/state.yml
  vars:
    __schedule_awx_state_tasks: awx/state_present.yml
  when: schedule_awx_state_namespace is truthy

- name: Create or update the organization if this role owns it
  awx.awx.organization:
    name: "{{ schedule_awx_organization }}"
    description: "{{ __schedule_awx.mark }}"
    galaxy_credentials: "{{ __schedule_awx.galaxy_credentials }}"
  register: __schedule_awx_applied_organization
  when: __schedule_awx.needs.organization

- name: Create the credential type
  awx.awx.credential_type:
    name: "{{ __schedule_awx.credential_type.name }}"
    description: "{{ __schedule_awx.mark }}"
    kind: cloud
    inputs: "{{ __schedule_awx.credential_type.inputs }}"
    injectors: "{{ __schedule_awx.credential_type.injectors }}"
  register: __schedule_awx_applied_type
  when: __schedule_awx_secrets | length > 0 and __schedule_awx.needs.credential_type

- name: Try the new settings before the schedule's objects change
  ansible.builtin.include_tasks: awx/trial_objects.yml
  vars:
    __schedule_is_trial: true
  when: __schedule_awx.trial is truthy

- name: Remove the objects of an interrupted trial
  ansible.builtin.include_tasks: awx/remove_trial.yml
  when: __schedule_awx.trial is falsy

- name: Create the image, the credentials, the project and the inventory
  ansible.builtin.import_tasks: resources.yml

- name: Describe the clusters that the schedule heals
  selfheal.cluster.schedule_step:
    step: compare_healed
    data: "{{ __schedule_awx_known_clusters }}"
  register: __schedule_awx_heals
  when: __schedule_awx_has_sources

- name: Create the job template and its schedule
  ansible.builtin.import_tasks: job_template.yml

- name: Remove the operations that are no longer listed
  ansible.builtin.include_tasks: awx/remove_operations.yml
  when: __schedule_awx.obsolete_operations | length > 0

- name: Copy the notification templates
  ansible.builtin.import_tasks: notifications.yml

- name: Create the operations
  ansible.builtin.include_tasks: awx/operations.yml
  when: __schedule_awx.has_operations and __schedule_awx_ids.job_template != ''

- name: Remove the credentials of secrets that were renamed or dropped
  ansible.builtin.import_tasks: remove_credentials.yml

- name: List the other objects that a real run would create
  selfheal.cluster.schedule_step:
    step: list_missing_objects
  when: ansible_check_mode
