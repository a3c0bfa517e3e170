---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Converge the topology and run its hooks
  block:
    - name: Converge the topology
      ansible.builtin.include_tasks: "{{ 'task_files/start' if __converge_has_task_files else 'driver/converge' }}.yml"
      # With ignore_errors, the role continues after a failure.
      when: converge_result is not failed

    - name: Start the members that were added
      ansible.builtin.include_tasks: hooks/start_members.yml
      when: __converge_awaiting | length > 0

    - name: Show the result in one line
      ansible.builtin.debug:
        msg: "{{ __converge_name }}: {{ converge_result | selfheal.cluster.role_value('result_text', check_mode=ansible_check_mode) }}"
      when: converge_result is not failed and converge_result is reachable

  # Hooks also run for the changes that were made before a failure
  always:
    - name: Run the event hooks
      ansible.builtin.include_tasks: hooks/after_run.yml
      when: __converge_events | length > 0 or __converge_has_backlog
