---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Members are added one at a time, so each run may leave another one to start.
- name: Run the event hooks before the next run replaces the events
  ansible.builtin.include_tasks: hooks/events.yml
  when: __converge_events | length > 0

- name: Mark the events as handled
  ansible.builtin.set_fact:
    converge_result: "{{ converge_result | combine({'events': []}) }}"
  when: __converge_events | length > 0

- name: Start each member that was added
  ansible.builtin.include_tasks: "{{ __converge_files.on_awaiting_start }}"
  loop: "{{ __converge_awaiting }}"
  loop_control:
    loop_var: __converge_member
    label: "{{ __converge_member.name }}"
  vars:
    converge_event: "{{ {'event': 'awaiting_start', 'node': __converge_member.name, 'start': __converge_member.start} }}"

- name: Count this round of starts
  ansible.builtin.set_fact:
    __converge_starts: "{{ __converge_starts | default(0) | int + 1 }}"

- name: Converge the topology again
  ansible.builtin.include_tasks: driver/converge.yml

- name: Start the next member
  ansible.builtin.include_tasks: hooks/start_members.yml
  when: __converge_awaiting | length > 0 and __converge_starts | int < topology_max_rounds | default(5, true) | int
