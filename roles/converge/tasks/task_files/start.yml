---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Clear the log of steps
  ansible.builtin.set_fact:
    __converge_log: []
    __converge_next: {}
    converge_result: {}

- name: Run the steps in sequence
  ansible.builtin.include_tasks: task_files/next_step.yml
