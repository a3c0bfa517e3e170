---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Create the project
  awx.awx.project:
    name: "{{ __schedule_awx_target.name }} project"
    description: "{{ __schedule_awx.mark }}"
    organization: "{{ __schedule_awx_ids.organization }}"
    scm_type: git
    scm_url: "{{ schedule_awx_project_url }}"
    scm_branch: "{{ schedule_awx_project_branch }}"
    credential: "{{ schedule_awx_project_credential | default(__schedule_awx_target.project_credential | default(omit, true)) }}"
    scm_update_on_launch: true
    scm_update_cache_timeout: "{{ __schedule_awx.cache }}"
    timeout: "{{ __schedule_awx_update_timeout }}"
    # The module would wait only for the first update. The next task waits for every update.
    wait: false
  register: __schedule_awx_applied_project
  changed_when: __schedule_awx_applied_project is changed and not __schedule_is_trial
  when: __schedule_awx_ids.organization != ''

- name: Update the project and report any failure
  when: not ansible_check_mode
  block:
    - name: Update the project
      awx.awx.project_update:
        name: "{{ __schedule_awx_ids.project }}"
        interval: 1
        timeout: "{{ __schedule_awx_update_timeout }}"
      register: __schedule_awx_project_update
      changed_when: __schedule_awx_project_update is changed and not __schedule_is_trial
  rescue:
    - name: Fail with the cause from the update's log
      selfheal.cluster.schedule_step:
        step: explain_project_update
        data:
          update: "{{ __schedule_awx_project_update }}"
