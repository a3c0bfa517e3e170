---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Take the first event
  selfheal.cluster.event_queue:
    step: next
    event_timeout: "{{ __converge.event_timeout | string }}"
    failed_early: "{{ converge_result.waiting_events is not defined }}"
    only_trouble: "{{ __converge_only_trouble }}"
  register: __converge_delivery

- name: Clear the list of failed events
  ansible.builtin.set_fact:
    __converge_undelivered: {}

- name: Deliver each event
  ansible.builtin.include_tasks: hooks/deliver_event.yml
  loop: "{{ range(__converge_count | int, 0, -1) | list }}"
  loop_control:
    loop_var: __converge_remaining
  vars:
    __converge_count: "{{ 3 if __converge_only_trouble else converge_result.waiting_events | default(3) }}"
  when: __converge_delivery.event is defined
