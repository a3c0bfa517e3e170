---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Validate the hook, task file and loop options
  selfheal.cluster.playbook_step:
    step: check_options

- name: Converge the topology and run its hooks
  block:
    - name: Converge the topology
      ansible.builtin.include_tasks: "{{ 'task_files/start' if __converge_has_task_files else 'driver/converge' }}.yml"

    - name: Start the members that were added
      ansible.builtin.include_tasks: hooks/start_members.yml
      when: __converge_awaiting | length > 0

    - name: Show the result in one line
      ansible.builtin.debug:
        msg: >-
          {{ __converge_name }}:
          {{ (__converge_summary ~ '; ' ~ __converge_done) if ansible_check_mode else (__converge_done ~ '; now ' ~ __converge_summary) }}
      # The module reports its own predicted changes in check mode, but skipped task files cannot
      changed_when: ansible_check_mode and __converge_has_task_files and converge_result.changed
      vars:
        __converge_islands: "{{ converge_result.islands | length }}"
        __converge_largest: "{{ converge_result.desired | intersect(converge_result.islands | first | default([])) | length }}"
        # If there are reasons, the nodes may be fully linked without forming a cluster
        __converge_joined: one {{ 'mesh' if converge_result.reasons and not converge_result.keeps_table else 'cluster' }}
        __converge_parts: "{{ ' clusters' if converge_result.keeps_table else ' islands' }}"
        __converge_summary: >-
          {{ __converge_largest }} of {{ converge_result.desired | length }} nodes in
          {{ {'0': 'no cluster', '1': __converge_joined}[__converge_islands | string] | default('the largest of ' ~ __converge_islands ~ __converge_parts) -}}
          {{ ', ' ~ converge_result.unreachable_nodes | length ~ ' unreachable' if converge_result.unreachable_nodes else '' }}
        __converge_done: >-
          {{ __converge_operations if converge_result.keeps_table else __converge_links -}}
          {{ ', refused ' ~ converge_result.refused | length if converge_result.refused else '' }}
        # A step that several rounds repeat is shown once, with its last state
        __converge_operations: >-
          {% set steps = converge_result.steps -%}
          {% set names = steps | map(attribute='operation') | map('replace', '_', ' ') | zip(steps | map(attribute='node')) | map('join', ' ') -%}
          {% for name, state in dict(names | zip(steps | map(attribute='state'))).items() -%}
          {{ 'would ' if ansible_check_mode else '' }}{{ name }}{{ '' if ansible_check_mode else ' (' ~ state ~ ')' }}{{ '' if loop.last else ', ' }}
          {%- else %}no changes{% endfor %}
        __converge_links: >-
          {{ 'would connect ' if ansible_check_mode else 'connected ' }}{{ converge_result.connected | map(attribute='node') | unique | length }},
          {{ 'prune ' if ansible_check_mode else 'pruned ' }}{{ converge_result.pruned | map(attribute='node') | unique | length }}

  # Hooks also run for the changes that were made before a failure
  always:
    - name: Run the event hooks
      ansible.builtin.include_tasks: hooks/events.yml
      when: __converge_events | length > 0
