---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# This directory outlasts a change of the backend, and so do the pauses in it.
- name: Create the directory for the notices of pauses
  ansible.builtin.file:
    path: "{{ __schedule_notices }}"
    state: directory
    follow: false
    owner: "{{ __schedule_notice_owner }}"
    mode: "0755"

- name: Write the record of the schedule's topologies for runs by hand
  ansible.builtin.copy:
    content: "{{ (__schedule_trial_verdict if __schedule_can_try else __schedule_found).record | to_json(sort_keys=true) }}\n"
    dest: "{{ __schedule_record }}"
    owner: root
    mode: "0644"
  # The record has what the trial finds, and check mode runs no trial.
  when: not (ansible_check_mode and __schedule_can_try)
