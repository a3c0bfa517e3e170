---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Describe the trial
  selfheal.cluster.schedule_step:
    step: plan_trial
    data:
      variables: "{{ __schedule_trial_variables }}"
  register: __schedule_awx_trial

- name: Complete the job template of the trial
  awx.awx.job_template:
    name: "{{ __schedule_awx_target.name }}"
    description: "{{ __schedule_awx.mark }}"
    organization: "{{ __schedule_awx_ids.organization }}"
    job_type: run
    inventory: "{{ __schedule_awx_ids.inventory }}"
    project: "{{ __schedule_awx_ids.project }}"
    playbook: "{{ __schedule_awx_trial.playbook }}"
    execution_environment: "{{ __schedule_awx_ids.execution_environment }}"
    credentials: "{{ __schedule_awx_job_credentials }}"
    extra_vars: "{{ __schedule_awx_trial.variables }}"
    forks: "{{ schedule_awx_forks }}"
    timeout: "{{ __schedule_deadline }}"
  register: __schedule_awx_trial_template
  changed_when: false
  failed_when: false

- name: Run the trial
  awx.awx.job_launch:
    name: "{{ __schedule_awx_trial_template.id | string }}"
    wait: true
    interval: 1
    timeout: "{{ __schedule_deadline + __schedule_awx_update_timeout }}"
  register: __schedule_awx_trial_job
  changed_when: false
  failed_when: false
  when: __schedule_awx_trial_template.id is defined

- name: Show the result of the trial
  selfheal.cluster.schedule_step:
    step: judge_trial
    data:
      template: "{{ __schedule_awx_trial_template }}"
      launch: "{{ __schedule_awx_trial_job }}"
      state_host: "{{ __schedule_awx_token.inputs.host if schedule_awx_state_namespace else '' }}"
  register: __schedule_awx_trial_result
