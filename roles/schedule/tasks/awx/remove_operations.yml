---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# A waiting approval would block the removal for a day. A job that was approved may finish.
- name: Cancel the workflow jobs that have not been approved
  ansible.builtin.uri:
    url: "{{ __schedule_awx_url }}workflow_jobs/{{ item }}/cancel/"
    method: POST
    # 405: the job has ended meanwhile
    status_code: [202, 405]
  # The output would show the token in the request header
  no_log: true
  changed_when: true
  loop: >-
    {{ (lookup('ansible.builtin.url', __schedule_awx_url ~ 'workflow_job_nodes/?' ~ __schedule_awx_filter | urlencode, **__schedule_awx_request)
        | from_json).results | rejectattr('job') | map(attribute='workflow_job')
       if 'remove' in __schedule_awx_obsolete_operations | map(attribute='key') else [] }}
  vars:
    __schedule_awx_filter:
      identifier: remove
      workflow_job__workflow_job_template: "{{ __schedule_awx_found_operations.remove.id }}"
      workflow_job__status__in: new,pending,waiting,running
      page_size: 200

- name: Remove the approval workflow
  awx.awx.workflow_job_template:
    name: "{{ item.value.id | string }}"
    state: absent
  register: __schedule_awx_removed
  until: not __schedule_awx_is_busy
  retries: "{{ __schedule_deadline // 5 + 12 }}"
  delay: 5
  loop: "{{ __schedule_awx_obsolete_operations | selectattr('key', 'eq', 'remove') }}"
  loop_control:
    label: "{{ item.value.name }}"

- name: Remove the job template of each operation
  awx.awx.job_template:
    name: "{{ item.value.id | string }}"
    state: absent
  register: __schedule_awx_removed
  until: not __schedule_awx_is_busy
  retries: "{{ __schedule_deadline // 5 + 12 }}"
  delay: 5
  loop: "{{ __schedule_awx_obsolete_operations | rejectattr('key', 'eq', 'remove') }}"
  loop_control:
    label: "{{ item.value.name }}"
