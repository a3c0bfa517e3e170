---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Read all topologies
  hosts: "{{ 'run' | selfheal.cluster.play_hosts }}"
  gather_facts: false
  # Other strategies ignore run_once.
  strategy: ansible.builtin.linear
  vars:
    __playbook_step: read
    __playbook_node: "{{ node | default('') }}"
  tasks:
    - name: Read all topologies
      ansible.builtin.import_tasks: tasks/run.yml

- name: Report
  ansible.builtin.import_playbook: report.yml
  vars:
    __playbook_node: "{{ node | default('') }}"
