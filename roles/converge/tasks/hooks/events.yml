---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Find the hosts of the events
  selfheal.cluster.role_step:
    step: hooks
    data: "{{ __converge_events }}"
  register: __converge_hooks

- name: Clear the list of failed hooks
  ansible.builtin.set_fact:
    __converge_failed: []

- name: Run the hook for each event
  ansible.builtin.include_tasks: hooks/event.yml
  loop: "{{ __converge_hooks.events }}"
  loop_control:
    loop_var: converge_event
    label: "{{ converge_event.event }} {{ converge_event.node or converge_event.after }}"

- name: Record that the hooks have run
  selfheal.cluster.role_step:
    step: hooks

- name: Fail if a hook failed
  ansible.builtin.fail:
    msg: "topology '{{ __converge.name }}': {{ __converge_failed | join('; ') }}. All other hooks ran. The result is in converge_result."
  when: __converge_failed | length > 0
