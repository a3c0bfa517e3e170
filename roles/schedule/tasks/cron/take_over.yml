---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Check that the files can be installed, before the previous schedule is stopped
  selfheal.cluster.schedule_files:
    directory: "{{ __schedule_directory }}"
    owner: "{{ __schedule_cron_user }}"
    files: "{{ __schedule_contents }}"
  check_mode: true
  changed_when: false

- name: Remove the schedule's previous systemd units
  ansible.builtin.include_tasks: systemd/remove.yml
  when: __schedule_own_units | length > 0

# Hold the lock, because an active run of the previous user would create more files that the new user cannot change
- name: Transfer the schedule's home directory to schedule_cron_user
  ansible.builtin.command:
    argv: "{{ __schedule_cron_under_lock + ['chown', '-hR', __schedule_cron_user, __schedule_home] }}"
    removes: "{{ __schedule_home }}/lock"
  when: __schedule_facts.owner | difference([__schedule_cron_user]) | length > 0
