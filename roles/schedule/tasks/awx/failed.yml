---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Fail with the error from AWX's log
  ansible.builtin.fail:
    msg: >-
      {{ __schedule_subject }}: {{ __schedule_awx_problem }}: {{ __schedule_awx_reasons | join(' ') or __schedule_awx_update.msg }}.
      The full log is at {{ schedule_awx_host }}/#/jobs. Fix the cause and run the role again to retry.
  vars:
    __schedule_awx_path: "{{ __schedule_awx_log }}/{{ __schedule_awx_update.id }}/stdout/?format=txt"
    __schedule_awx_lines: >-
      {{ (lookup('ansible.builtin.url', __schedule_awx_url ~ __schedule_awx_path, errors='ignore', **__schedule_awx_request) or '').splitlines()
         | map('trim') | select if __schedule_awx_update.id is defined else [] }}
    # There is no output if the container did not start
    __schedule_awx_ended: >-
      {{ lookup('ansible.builtin.url', __schedule_awx_url ~ __schedule_awx_log ~ '/' ~ __schedule_awx_update.id ~ '/', errors='ignore',
                **__schedule_awx_request) | default('{}', true) | from_json if __schedule_awx_update.id is defined else {} }}
    __schedule_awx_explained: >-
      {{ [__schedule_awx_ended.job_explanation | default('')] + (__schedule_awx_ended.result_traceback | default('')).splitlines()[-1:] }}
    # The inventory plugin's error appears as a warning. The error that follows it does not give the cause.
    __schedule_awx_parse_errors: "{{ __schedule_awx_lines | select('search', __schedule_awx_warning) | map('regex_replace', __schedule_awx_warning, '') }}"
    __schedule_awx_warning: "^\\[WARNING\\]: (Failed to parse inventory with 'auto' plugin: |(?=Unable to parse))"
    __schedule_awx_reasons: >-
      {{ __schedule_awx_parse_errors[:1] or (__schedule_awx_lines | select('search', '(?i)fatal:|error|does not support') or __schedule_awx_lines)[-3:]
         or __schedule_awx_explained | select }}
