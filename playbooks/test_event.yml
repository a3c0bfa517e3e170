---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Send a test event through the hook on_event of each topology. It only reads the clusters.
- name: Test the hook on_event
  hosts: "{{ 'run' | selfheal.cluster.play_hosts }}"
  gather_facts: false
  vars:
    __playbook_step: test_event
  tasks:
    - name: Send a test event
      ansible.builtin.include_role:
        name: selfheal.cluster.converge
        tasks_from: hooks/test_event
