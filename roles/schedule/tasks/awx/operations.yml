---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# With the schedule's own inventory, a broken cluster file would fail the alert jobs too
- name: Create the empty inventory of the alerts
  awx.awx.inventory:
    name: "{{ schedule_name }} alert inventory"
    description: "{{ __schedule_awx.mark }}"
    organization: "{{ __schedule_awx_ids.organization }}"
    kind: ""
    instance_groups: "{{ omit if __schedule_awx.instance_groups is none else __schedule_awx.instance_groups }}"
    prevent_instance_group_fallback: "{{ omit if __schedule_awx.instance_groups is none else __schedule_awx.instance_groups is truthy }}"
  register: __schedule_awx_applied_alert_inventory
  when: __schedule_awx.needs.alert_inventory

- name: Describe the operations
  selfheal.cluster.schedule_step:
    step: plan_operations
    data:
      notify: "{{ __schedule_awx.notify }}"
      copies: "{{ __schedule_awx_copies.current + __schedule_awx_copies.missing | map(attribute='part') | zip(__schedule_awx_new_copies) }}"
  vars:
    __schedule_awx_new_copies: "{{ __schedule_awx_applied_copies.results | map(attribute='id', default=0) }}"
  register: __schedule_awx_operations

- name: Create the job template of each operation
  awx.awx.job_template:
    name: "{{ __schedule_item.name }}"
    description: "{{ __schedule_awx.mark }}"
    organization: "{{ __schedule_awx_ids.organization }}"
    job_type: run
    inventory: "{{ __schedule_item.inventory }}"
    project: "{{ __schedule_awx_ids.project }}"
    playbook: "{{ __schedule_item.playbook }}"
    execution_environment: "{{ __schedule_awx_ids.execution_environment }}"
    credentials: "{{ __schedule_awx_own_credentials | reject('in', __schedule_awx_withheld) + __schedule_item.credentials }}"
    notification_templates_error: "{{ __schedule_item.notify.error | default(omit) }}"
    notification_templates_success: "{{ __schedule_item.notify.success | default(omit) }}"
    extra_vars: "{{ __schedule_item.variables }}"
    become_enabled: "{{ schedule_awx_rolling_become | default(omit) if __schedule_item.part == 'rolling' else omit }}"
    forks: "{{ schedule_awx_forks }}"
    timeout: "{{ 0 if __schedule_item.part == 'rolling' else __schedule_deadline }}"
    ask_limit_on_launch: true
    ask_job_type_on_launch: true
    ask_timeout_on_launch: "{{ true if __schedule_item.part == 'rolling' else omit }}"
    survey_enabled: "{{ __schedule_item.survey | length > 0 }}"
    survey_spec: "{{ {'name': '', 'description': '', 'spec': __schedule_item.survey} if __schedule_item.survey else omit }}"
  loop: "{{ __schedule_awx_operations.templates }}"
  loop_control:
    loop_var: __schedule_item
    label: "{{ __schedule_item.part }}"
  vars:
    # An alert job touches no cluster. It keeps the Vault password, because Ansible reads the project's group_vars.
    __schedule_awx_withheld: "{{ [__schedule_awx_ids.credential, __schedule_awx_ids.state_credential] if __schedule_item.part == 'alert' else [] }}"
  register: __schedule_awx_applied_operations

- name: Schedule the alerts
  ansible.builtin.include_tasks: awx/alert.yml
  vars:
    __schedule_awx_alert_template: >-
      {{ __schedule_awx_applied_operations.results | selectattr('__schedule_item.part', 'eq', 'alert') | map(attribute='id', default=0) | first | default(0) }}
  when: __schedule_awx_alert_template != 0

- name: Create the workflow that removes members after an approval
  awx.awx.workflow_job_template:
    name: "{{ schedule_name }} remove"
    description: "{{ __schedule_awx.mark }}"
    organization: "{{ __schedule_awx_ids.organization }}"
    ask_limit_on_launch: true
    survey_enabled: true
    survey_spec: "{{ {'name': '', 'description': '', 'spec': __schedule_awx_operations.workflow.survey} }}"
    notification_templates_approvals: "{{ __schedule_awx_operations.workflow.notify.approvals }}"
    notification_templates_error: "{{ __schedule_awx_operations.workflow.notify.error }}"
    workflow_nodes: "{{ __schedule_awx_operations.workflow.nodes or omit }}"
  when:
    - __schedule_awx_operations.workflow is truthy
    - not (ansible_check_mode and __schedule_awx_applied_operations is changed)

- name: Grant the permissions of the approvers
  when: __schedule_awx_operations.approvers is truthy or __schedule_awx_operations.approver_teams is truthy
  block:
    - name: Find the workflow
      selfheal.cluster.schedule_step:
        step: find_workflow
      register: __schedule_awx_workflow

    # The role Approve alone does not let a user open the workflow's jobs
    - name: Let the approvers approve, and read the preview
      awx.awx.role:
        users: "{{ __schedule_awx_operations.approvers or omit }}"
        teams: "{{ __schedule_awx_operations.approver_teams or omit }}"
        role: "{{ __schedule_item }}"
        job_templates: "{{ [__schedule_awx_preview.id | string] if __schedule_item == 'read' else omit }}"
        workflows: "{{ [__schedule_awx_workflow.id] if __schedule_item == 'approval' else omit }}"
      loop: [read, approval]
      loop_control:
        loop_var: __schedule_item
      when: __schedule_awx_preview.id is defined and __schedule_awx_workflow.id is defined
      vars:
        __schedule_awx_preview: "{{ __schedule_awx_applied_operations.results | selectattr('__schedule_item.part', 'eq', 'preview_removals') | first }}"
