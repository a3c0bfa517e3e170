---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Stop the scheduled jobs
  when: "'job_template' in __schedule_awx.own"
  block:
    - name: Remove the schedule
      awx.awx.schedule:
        name: "{{ schedule_name }}"
        unified_job_template: "{{ schedule_name }}"
        organization: "{{ __schedule_awx.found.organization }}"
        state: absent

    - name: Find the pending jobs
      selfheal.cluster.schedule_step:
        step: find_pending_jobs
        data:
          template: "{{ __schedule_awx.own.job_template }}"
      register: __schedule_awx_to_cancel

    - name: Cancel the pending jobs
      awx.awx.job_cancel:
        job_id: "{{ __schedule_item }}"
      loop: "{{ __schedule_awx_to_cancel.jobs | default([]) }}"
      loop_control:
        loop_var: __schedule_item

    - name: Cancel the pending sliced jobs
      ansible.builtin.import_tasks: cancel_workflow_jobs.yml

- name: Remove the objects of an interrupted trial
  ansible.builtin.include_tasks: awx/remove_trial.yml

- name: Remove the operations
  ansible.builtin.include_tasks: awx/remove_operations.yml
  when: __schedule_awx.obsolete_operations | length > 0

- name: Remove the job template, once its last job has ended
  awx.awx.job_template:
    name: "{{ __schedule_awx.own.job_template }}"
    organization: "{{ __schedule_awx.found.organization }}"
    state: absent
  register: __schedule_awx_removed
  until: not __schedule_awx_is_busy
  retries: "{{ __schedule_deadline // 5 + 12 }}"
  delay: 5
  when: "'job_template' in __schedule_awx.own"

- name: Remove the inventory with its sources
  awx.awx.inventory:
    name: "{{ __schedule_awx.own.inventory }}"
    organization: "{{ __schedule_awx.found.organization }}"
    state: absent
  register: __schedule_awx_removed
  until: not __schedule_awx_is_busy
  retries: "{{ __schedule_awx_update_timeout // 5 + 12 }}"
  delay: 5
  when: "'inventory' in __schedule_awx.own"

- name: Remove the project
  awx.awx.project:
    name: "{{ __schedule_awx.own.project }}"
    organization: "{{ __schedule_awx.found.organization }}"
    state: absent
  register: __schedule_awx_removed
  until: not __schedule_awx_is_busy
  retries: "{{ __schedule_awx_update_timeout // 5 + 12 }}"
  delay: 5
  when: "'project' in __schedule_awx.own"

- name: Remove the credentials and their type
  ansible.builtin.import_tasks: remove_credentials.yml

- name: Remove the copies of notification templates
  ansible.builtin.import_tasks: notifications.yml

- name: Remove the account for the state
  ansible.builtin.include_tasks: awx/state.yml
  vars:
    __schedule_awx_state_tasks: awx/state_absent.yml
  when: __schedule_awx_account.own | default([]) | length > 0

- name: Remove the execution environment
  awx.awx.execution_environment:
    name: "{{ __schedule_awx.own.execution_environment }}"
    state: absent
  when: "'execution_environment' in __schedule_awx.own"

- name: Remove the organization
  when: "'organization' in __schedule_awx.own"
  block:
    - name: Wait until AWX has removed the inventory
      selfheal.cluster.schedule_step:
        step: inspect_organization
        data:
          organization: "{{ __schedule_awx.own.organization }}"
      register: __schedule_awx_organization
      # A task that runs out of retries fails without a message
      until: __schedule_awx_organization.is_settled | default(true) or __schedule_awx_organization.attempts | default(0) >= 12
      retries: 12
      delay: 5

    - name: Fail if the inventory is still there
      ansible.builtin.fail:
        msg: "{{ __schedule_subject }}: AWX has not finished removing the inventory, so the organization remains. Run the role again."
      when: not __schedule_awx_organization.is_settled

    - name: Remove the organization if nothing else is in it
      awx.awx.organization:
        name: "{{ __schedule_awx.own.organization }}"
        state: absent
      when: __schedule_awx_organization.is_empty
