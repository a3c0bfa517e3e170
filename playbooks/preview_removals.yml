---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# The first job of an approval workflow. It publishes converge_remove as an artifact, or fails if nothing can be removed.
- name: Read all topologies
  hosts: "{{ 'run' | selfheal.cluster.play_hosts }}"
  gather_facts: false
  # Other strategies ignore run_once.
  strategy: ansible.builtin.linear
  vars:
    __playbook_step: read
  tasks:
    - name: Read all topologies
      ansible.builtin.import_tasks: tasks/run.yml
      vars:
        # A cluster with a member to remove is not whole, and a failed job would ask no one. Without the state, though,
        # the preview cannot tell whether a removal is waiting.
        topology_fail_on: [state_unusable]

- name: Report
  ansible.builtin.import_playbook: report.yml

- name: Propose the removals
  hosts: "{{ 'run' | selfheal.cluster.play_hosts }}"
  gather_facts: false
  # Other strategies ignore run_once.
  strategy: ansible.builtin.linear
  tasks:
    - name: List the members that a person may remove
      selfheal.cluster.playbook_step:
        step: removals
      run_once: true
      vars:
        ansible_connection: local
        ansible_become: false
      register: __playbook_removals

    - name: Show the members that an approval removes
      ansible.builtin.debug:
        msg: "{{ __playbook_removals.removals }}"
      run_once: true
