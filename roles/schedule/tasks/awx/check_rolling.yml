---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# AWX does not remove a template whose job is running, and a rolling job has no time limit
- name: Check that no rolling job is running
  ansible.builtin.assert:
    that: __schedule_awx_rolling | length == 0
    quiet: true
    fail_msg: >-
      {{ __schedule_subject }}: cannot remove the job template "{{ schedule_name }} rolling", because AWX job
      {{ __schedule_awx_rolling | join(', ') }} has not ended. Nothing was changed. Wait for the job, or cancel it at
      {{ __schedule_awx_server }}/#/jobs/playbook/{{ __schedule_awx_rolling | first | default }}, and run the role again.
  vars:
    __schedule_awx_rolling: >-
      {{ (lookup('ansible.builtin.url', __schedule_awx_url ~ 'jobs/?status__in=new,pending,waiting,running&job_template='
                 ~ __schedule_awx_found_operations.rolling.id, **__schedule_awx_request) | from_json).results | map(attribute='id') }}
  when:
    - "'rolling' in __schedule_awx_own_operations | map(attribute='key')"
    - schedule_state == 'absent' or 'rolling' not in __schedule_awx_operations
