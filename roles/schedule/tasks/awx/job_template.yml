---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# The schedule's own template still has the previous value of schedule_awx_notify. A user has attached all others.
- name: Find the notification templates that a user attached to the operations
  ansible.builtin.set_fact:
    __schedule_awx_attached: >-
      {{ __schedule_awx_attached | default({}) | combine({item.key:
           (lookup('ansible.builtin.url', __schedule_awx_url ~ item.value | format(__schedule_awx_owners[item.key].id), **__schedule_awx_request)
            | from_json).results | rejectattr('description', 'eq', __schedule_awx_mark) | map(attribute='id') | map('string')
           | reject('in', __schedule_awx_attached.job_template | default([]) if item.key in ('rolling', 'remove') else [])
           if __schedule_awx_owners[item.key].id is defined else []}) }}
  loop:
    - {key: job_template, value: job_templates/%s/notification_templates_error/}
    - {key: rolling, value: job_templates/%s/notification_templates_error/}
    - {key: remove, value: workflow_job_templates/%s/notification_templates_error/}
    - {key: preview_removals, value: job_templates/%s/notification_templates_success/}
  loop_control:
    label: "{{ item.key }}"
  vars:
    __schedule_awx_owners: "{{ __schedule_awx_found | combine(__schedule_awx_found_operations) }}"
  when: __schedule_awx_operations | length > 0

- name: Create the job template
  awx.awx.job_template:
    name: "{{ schedule_name }}"
    description: "{{ __schedule_awx_mark }}"
    organization: "{{ __schedule_awx_organization_id }}"
    job_type: run
    inventory: "{{ __schedule_awx_inventory.id | string }}"
    project: "{{ __schedule_awx_applied_project.id | string }}"
    playbook: "{{ schedule_awx_playbook }}"
    execution_environment: "{{ __schedule_awx_execution_environment.id | string }}"
    credentials: "{{ __schedule_awx_job_credentials }}"
    notification_templates_error: "{{ __schedule_awx_notify }}"
    extra_vars: "{{ __schedule_awx_job_variables }}"
    forks: "{{ schedule_awx_forks }}"
    job_slice_count: "{{ schedule_awx_slices }}"
    timeout: "{{ __schedule_deadline }}"
    # Runs must not overlap. A manual launch may limit the job to one topology, use a single slice, or use check mode.
    allow_simultaneous: false
    ask_limit_on_launch: true
    ask_job_slice_count_on_launch: true
    ask_job_type_on_launch: true
    survey_enabled: "{{ schedule_awx_survey | length > 0 }}"
    survey_spec: "{{ {'name': '', 'description': '', 'spec': schedule_awx_survey} if schedule_awx_survey else {} }}"
  register: __schedule_awx_applied_template
  when:
    - __schedule_awx_execution_environment.id is defined
    - __schedule_awx_inventory.id is defined
    - __schedule_awx_applied_project.id is defined
    - __schedule_awx_applied_credential.id is defined or not __schedule_awx_secrets
    - __schedule_awx_applied_vault.id is defined or not __schedule_awx_has_vault
    - __schedule_awx_applied_state.id is defined or not schedule_awx_state_namespace

- name: Find the schedule
  ansible.builtin.set_fact:
    __schedule_awx_found_schedule: >-
      {{ (lookup('ansible.builtin.url', __schedule_awx_url ~ __schedule_awx_path, **__schedule_awx_request) | from_json).results | first | default({})
         if __schedule_awx_applied_template.id is defined else {} }}
  vars:
    __schedule_awx_path: "schedules/?name={{ schedule_name | urlencode }}&unified_job_template={{ __schedule_awx_applied_template.id }}"

- name: Create the schedule
  awx.awx.schedule:
    name: "{{ schedule_name }}"
    description: "{{ __schedule_awx_mark }}"
    unified_job_template: "{{ schedule_name }}"
    organization: "{{ __schedule_awx_organization_id }}"
    rrule: "{{ __schedule_awx_rule }}"
    enabled: "{{ __schedule_awx_found_schedule.enabled | default(true) }}"
  register: __schedule_awx_applied_schedule
  when:
    - __schedule_awx_applied_template.id is defined
    - "[__schedule_awx_found_schedule.description | default, __schedule_awx_found_schedule.rrule | default] != [__schedule_awx_mark, __schedule_awx_rule]"
  vars:
    # The start time is fixed, because otherwise every run of the role would report a change
    __schedule_awx_rule: "DTSTART:20260101T000000Z RRULE:FREQ=MINUTELY;INTERVAL={{ (__schedule_interval / 60) | int }}"

- name: Report that the schedule is turned off
  ansible.builtin.debug:
    msg: >-
      {{ __schedule_subject }}: the schedule was turned off in AWX, and stays off. No job heals the clusters until you turn it on at
      {{ __schedule_awx_server }}/#/templates/job_template/{{ __schedule_awx_applied_template.id }}/schedules.
  when: not __schedule_awx_found_schedule.enabled | default(true)
