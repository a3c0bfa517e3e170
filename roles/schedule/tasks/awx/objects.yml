---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Check that no unrelated AWX object has the schedule's name
  ansible.builtin.assert:
    that: __schedule_awx_foreign | length == 0
    quiet: true
    fail_msg: >-
      {{ __schedule_subject }}: these AWX objects already have this name but were not created by this role: {{
      __schedule_awx_foreign | join(' and ') | replace('_', ' ') }} (the description is not "{{ __schedule_awx_mark
      }}"). Choose another schedule_name.
  vars:
    __schedule_awx_foreign: >-
      {{ (__schedule_awx_found | dict2items | rejectattr('key', 'in', __schedule_awx_unchecked) | selectattr('value')
          + __schedule_awx_found_operations | dict2items
            | selectattr('key', 'in', __schedule_awx_operations + __schedule_awx_wanted_templates + (['trial'] if schedule_trial | bool else [])))
         | rejectattr('value.description', 'eq', __schedule_awx_mark) | map(attribute='key') }}
    __schedule_awx_unchecked: "{{ ['organization'] + ([] if __schedule_awx_has_vault else ['vault_credential']) }}"

- name: Check that no rolling job is in the way
  ansible.builtin.import_tasks: check_rolling.yml

- name: Check the account for the state
  ansible.builtin.import_tasks: state_check.yml

- name: Create the account for the state
  ansible.builtin.include_tasks: awx/state.yml
  vars:
    __schedule_awx_state_tasks: awx/state_present.yml
  when: schedule_awx_state_namespace is truthy

- name: Create the organization
  ansible.builtin.import_tasks: organization.yml
  vars:
    __schedule_awx_is_ours: "{{ __schedule_awx_found.organization.description | default(__schedule_awx_mark) == __schedule_awx_mark }}"

- name: Create the execution environment
  awx.awx.execution_environment:
    name: "{{ schedule_name }}"
    description: "{{ __schedule_awx_mark }}"
    organization: "{{ __schedule_awx_organization_id }}"
    image: "{{ schedule_awx_image }}"
    pull: "{{ schedule_awx_image_pull }}"
    credential: "{{ schedule_awx_image_credential | default(omit) }}"
  register: __schedule_awx_applied_image
  when:
    - __schedule_awx_organization_id != ''
    - schedule_awx_image_credential is defined or __schedule_awx_image_now != __schedule_awx_image_wanted
  vars:
    __schedule_awx_image_wanted: "{{ [schedule_awx_image, schedule_awx_image_pull, __schedule_awx_organization_id] }}"
    __schedule_awx_image_now: >-
      {{ [__schedule_awx_found.execution_environment.image | default, __schedule_awx_found.execution_environment.pull | default,
          __schedule_awx_found.execution_environment.organization | default | string] }}

- name: Create the credential
  ansible.builtin.import_tasks: credential.yml

- name: Create the project
  ansible.builtin.import_tasks: project.yml

- name: Create the inventory
  ansible.builtin.import_tasks: inventory.yml

- name: Create the job template and its schedule
  ansible.builtin.import_tasks: job_template.yml

- name: Remove the operations that are no longer listed
  ansible.builtin.include_tasks: awx/remove_operations.yml
  vars:
    __schedule_awx_obsolete_operations: >-
      {{ __schedule_awx_own_operations | rejectattr('key', 'in', __schedule_awx_operations + __schedule_awx_wanted_templates) }}
  when: __schedule_awx_obsolete_operations | length > 0

- name: Copy the notification templates for the preview of removals
  ansible.builtin.include_tasks: awx/notifications.yml
  vars:
    __schedule_awx_copied: "{{ __schedule_awx_notify if 'remove' in __schedule_awx_operations else [] }}"

- name: Create the operations
  ansible.builtin.include_tasks: awx/operations.yml
  when:
    - __schedule_awx_operations | length > 0
    - __schedule_awx_applied_template.id is defined

- name: Check the topologies that AWX has read
  ansible.builtin.import_tasks: topologies.yml
  vars:
    __schedule_awx_read: "{{ __schedule_awx_sources | default([]) | selectattr('source_path', 'in', __schedule_awx_cluster_files) }}"
    # The pages of hosts after the first page of each inventory source
    __schedule_awx_pages: "{{ (__schedule_awx_paths or '').split() }}"
    __schedule_awx_paths: >-
      {%- for source, first in __schedule_awx_read | zip(__schedule_awx_first) -%}
      {%- for page in range(2, (first.count + 399) // 200) -%}
      {{ ' ' ~ source.id }}/hosts/?page_size=200&page={{ page }}
      {%- endfor -%}
      {%- endfor -%}

- name: Remove the credentials of secrets that were renamed or dropped
  ansible.builtin.include_tasks: awx/remove_credentials.yml
  vars:
    __schedule_awx_kept_type: "{{ __schedule_awx_credential_type.id | default(0) }}"
    __schedule_awx_kept_names: "{{ [__schedule_awx_vault_name if __schedule_awx_has_vault else '', __schedule_awx_state_name] }}"

- name: List the other objects that a real run would create
  ansible.builtin.debug:
    msg: "{{ __schedule_subject }}: would create the {{ __schedule_awx_missing | join(', ') }} as well"
  when: __schedule_awx_missing | length > 0
  changed_when: true
  vars:
    __schedule_awx_made:
      execution environment: "{{ __schedule_awx_execution_environment }}"
      credential: "{{ __schedule_awx_applied_credential if __schedule_awx_secrets else {'id': 'none'} }}"
      credential for the state: "{{ __schedule_awx_applied_state if schedule_awx_state_namespace else {'id': 'none'} }}"
      project: "{{ __schedule_awx_applied_project }}"
      inventory: "{{ __schedule_awx_inventory }}"
      job template: "{{ __schedule_awx_applied_template }}"
      schedule: "{{ __schedule_awx_found_schedule or __schedule_awx_applied_schedule }}"
      operations: "{{ __schedule_awx_applied_template if __schedule_awx_operations else {'id': 'none'} }}"
    __schedule_awx_missing: "{{ __schedule_awx_made | dict2items | selectattr('value.id', 'undefined') | map(attribute='key') }}"

- name: Try the project
  ansible.builtin.include_tasks: awx/trial.yml
  when: __schedule_has_trial
