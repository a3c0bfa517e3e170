---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# The last play of the playbooks converge and status. It is separate so that it starts after all topologies are done.
- name: Report
  hosts: "{{ 'report' | selfheal.cluster.play_hosts }}"
  gather_facts: false
  tasks:
    - name: Show all topologies
      selfheal.cluster.playbook_step:
        step: table
        node: "{{ __playbook_node | default(omit, true) }}"
        page: "{{ report_page | default(omit, true) }}"
        metrics: "{{ report_metrics | default(omit, true) }}"
        title: "{{ report_title | default(omit, true) }}"
        refresh: "{{ report_refresh | default(omit, true) }}"
        mode: "{{ report_mode | default(omit, true) }}"
      vars:
        ansible_connection: local
        ansible_become: false
