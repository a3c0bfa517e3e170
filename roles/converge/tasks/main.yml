---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Nothing of it concerns most topologies, and each task that is left out takes its time for each of them all the same
- name: Check the options of task files and of loops
  ansible.builtin.include_tasks: check.yml
  when: __converge_given | length > 0 or topology_facts is defined or __converge_loops

- name: Converge the topology and run the task files of its events
  block:
    - name: Converge the topology
      ansible.builtin.include_tasks: "{{ 'steps' if __converge_has_own_tasks else 'module' }}.yml"

    - name: Have each member started that was added
      ansible.builtin.include_tasks: awaiting.yml
      when: __converge_awaiting | length > 0

    - name: Show the result in one line
      ansible.builtin.debug:
        msg: >-
          {{ __converge_name }}:
          {{ (__converge_summary ~ '; ' ~ __converge_done) if ansible_check_mode else (__converge_done ~ '; now ' ~ __converge_summary) }}
      # The module says itself what it would change, and tasks that were left out can't
      changed_when: ansible_check_mode and __converge_has_own_tasks and converge_result.changed
      vars:
        __converge_islands: "{{ converge_result.islands | length }}"
        __converge_largest: "{{ converge_result.desired | intersect(converge_result.islands | first | default([])) | length }}"
        # Links alone may be no cluster, see the reasons
        __converge_joined: one {{ 'mesh' if converge_result.reasons else 'cluster' }}
        __converge_summary: >-
          {{ __converge_largest }} of {{ converge_result.desired | length }} nodes in
          {{ {'0': 'no cluster', '1': __converge_joined}[__converge_islands | string] | default('the largest of ' ~ __converge_islands ~ ' islands') -}}
          {{ ', ' ~ converge_result.unreachable_nodes | length ~ ' unreachable' if converge_result.unreachable_nodes else '' }}
        __converge_done: >-
          {{ 'would connect ' if ansible_check_mode else 'connected ' }}{{ converge_result.connected | map(attribute='node') | unique | length }},
          {{ 'prune ' if ansible_check_mode else 'pruned ' }}{{ converge_result.pruned | map(attribute='node') | unique | length -}}
          {{ ', refused ' ~ converge_result.refused | length if converge_result.refused else '' }}

  # Also for what was done before something failed
  always:
    - name: Run the task files of the events
      ansible.builtin.include_tasks: events.yml
      when: __converge_events | length > 0
