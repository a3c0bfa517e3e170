---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Run the topologies
  # These tasks run on the controller, whatever connection, user or time limit a host or ansible.cfg sets.
  become: false
  timeout: 0
  vars:
    ansible_connection: local
    ansible_become: false
  block:
    # The recap counts a run_once task for the first host, so the next task reports each topology's change and diff.
    - name: Run all topologies concurrently
      selfheal.cluster.playbook_step:
        step: "{{ __playbook_step }}"
        together: "{{ converge_together | default(true) if __playbook_step == 'converge' else true }}"
        node: "{{ __playbook_node | default(omit, true) }}"
      run_once: true
      register: __playbook_run

    # A failed topology fails its host later, in the report. Ansible would skip the report if all hosts had failed here.
    # This task has no template, because Ansible would compile it again for each host.
    - name: Show which topologies changed
      selfheal.cluster.playbook_step:
        step: record

# Ending the play is much faster than skipping a task on each host.
- name: Skip per-topology tasks if none are needed
  ansible.builtin.meta: end_play
  when: __playbook_run.pending | default(ansible_play_hosts) | length == 0

- name: Run per-topology tasks
  when: inventory_hostname in __playbook_run.pending | default([inventory_hostname])
  block:
    - name: Run the role for this topology
      ansible.builtin.include_role:
        name: selfheal.cluster.converge
        tasks_from: "{{ 'for_playbook' if __playbook_step == 'converge' else 'read' }}"

  rescue:
    - name: Keep the failure for the report
      ansible.builtin.set_fact:
        converge_failure: "{{ ansible_failed_result | selfheal.cluster.role_value('failure_text', ansible_failed_task.no_log | default(true)) }}"
      vars:
        ansible_connection: local

  always:
    - name: Add the outcome to the statistics
      selfheal.cluster.playbook_step:
        step: record
        after_role: true
      vars:
        ansible_connection: local
        ansible_become: false
