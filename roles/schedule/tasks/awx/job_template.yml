---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Create the job template
  awx.awx.job_template:
    name: "{{ schedule_name }}"
    description: "{{ __schedule_awx.mark }}"
    organization: "{{ __schedule_awx_ids.organization }}"
    job_type: run
    inventory: "{{ __schedule_awx_ids.inventory }}"
    project: "{{ __schedule_awx_ids.project }}"
    playbook: "{{ schedule_awx_playbook }}"
    execution_environment: "{{ __schedule_awx_ids.execution_environment }}"
    credentials: "{{ __schedule_awx_job_credentials }}"
    # With alerts, the template stops notifying only after their schedule exists
    notification_templates_error: "{{ omit if schedule_awx_alert_credential else __schedule_awx.notify.job_template.error }}"
    extra_vars: "{{ __schedule_awx.job_variables | combine(__schedule_awx_heals.variables) }}"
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
  when: __schedule_awx_has_sources and '' not in __schedule_awx_job_credentials

- name: Compare the schedule with the options
  selfheal.cluster.schedule_step:
    step: plan_schedule
  register: __schedule_awx_schedule
  when: __schedule_awx_ids.job_template != ''

- name: Create the schedule
  awx.awx.schedule:
    name: "{{ schedule_name }}"
    description: "{{ __schedule_awx.mark }}"
    unified_job_template: "{{ schedule_name }}"
    organization: "{{ __schedule_awx_ids.organization }}"
    rrule: "{{ __schedule_awx_schedule.rule }}"
    enabled: "{{ __schedule_awx_schedule.is_enabled }}"
  register: __schedule_awx_applied_schedule
  when: __schedule_awx_schedule.differs | default(false)
