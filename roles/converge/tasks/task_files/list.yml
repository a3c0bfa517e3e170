---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Set converge_nodes and clear the previous views
  ansible.builtin.set_fact:
    converge_nodes: "{{ __converge_next.nodes }}"
    converge_views:
    converge_unreachable: {}
    converge_down: {}

- name: Read and record each node's peers
  # The rescue section must see a failure, even if the role has ignore_errors.
  ignore_errors: false
  block:
    - name: Run list_nodes_tasks
      ansible.builtin.include_tasks:
        file: "{{ __converge.includes.list_nodes_tasks }}"
        # These tasks only read. In check mode, a skipped command would look like one that listed no peers.
        apply:
          check_mode: false

    - name: Record the views
      ansible.builtin.set_fact:
        __converge_log: "{{ __converge_log + [{'step': 'list', 'views': converge_views, 'unreachable': converge_unreachable, 'down': converge_down}] }}"

  rescue:
    - name: Record that the task file failed
      ansible.builtin.set_fact:
        __converge_log: "{{ __converge_log + [{'step': 'list', 'problem': __converge_failure}] }}"
