---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Run a hook and record any failure
  # The rescue section must see a failure, even if the role has ignore_errors.
  ignore_errors: false
  block:
    - name: Run the hook for the event
      ansible.builtin.include_tasks: "{{ __converge.includes[__converge_hook_options[converge_event.event]] }}"

  rescue:
    - name: Record that the hook failed
      ansible.builtin.set_fact:
        __converge_failed: "{{ __converge_failed + [__converge_task_file ~ ' for ' ~ __converge_about ~ ' failed: ' ~ __converge_failure] }}"
      vars:
        __converge_task_file: "{{ __converge_hook_options[converge_event.event] }}"
        __converge_about: "{{ converge_event.node or converge_event.after }}"
