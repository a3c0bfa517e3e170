---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Perform one action and record its outcome
  # The rescue section must see a failure, even if the role has ignore_errors.
  ignore_errors: false
  block:
    - name: Run the connect or disconnect task file
      ansible.builtin.include_tasks: "{{ __converge.includes[converge_action.action ~ '_tasks'] }}"

    - name: Record that the action succeeded
      ansible.builtin.set_fact:
        __converge_outcomes: "{{ __converge_outcomes + [none] }}"

  rescue:
    - name: Record that the action failed
      ansible.builtin.set_fact:
        __converge_outcomes: "{{ __converge_outcomes + [__converge_failure] }}"
