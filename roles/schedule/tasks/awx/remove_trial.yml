---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Find the objects of trials
  selfheal.cluster.schedule_step:
    step: find_trial_objects
    data:
      new_type: "{{ __schedule_awx_new_type | default([]) }}"
  register: __schedule_awx_of_trials

# AWX answers 409 while a job or an update uses the object, and 403 for up to a minute after that.
- name: Remove each object of a trial
  ansible.builtin.uri:
    url: "{{ __schedule_awx.url }}{{ __schedule_item }}"
    method: DELETE
    timeout: 60
  loop: "{{ [] if ansible_check_mode else __schedule_awx_of_trials.paths }}"
  loop_control:
    loop_var: __schedule_item
  register: __schedule_awx_deleted
  until: __schedule_awx_deleted.status | default(0) not in [403, 409] or __schedule_awx_deleted.attempts | default(0) >= 24
  retries: 24
  delay: 3
  # The output would show the token in the request header
  no_log: true
  changed_when: false
  failed_when: false

- name: Report the objects of a trial that remain
  ansible.builtin.debug:
    msg: >-
      {{ __schedule_subject }}: AWX did not delete {{ __schedule_awx_remaining | join(', ') }}, which belong to a trial. The next
      run of the role removes them.
  vars:
    __schedule_awx_remaining: >-
      {{ __schedule_awx_deleted.results | default([]) | rejectattr('status', 'in', [202, 204, 404]) | map(attribute='__schedule_item') }}
  when: __schedule_awx_remaining | length > 0
