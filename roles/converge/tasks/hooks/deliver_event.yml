---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Handle the event
  # The role's ignore_errors must not make a failed hook count as a delivery.
  ignore_errors: false
  timeout: "{{ __converge.event_timeout }}"
  block:
    - name: Run the hook on_event
      ansible.builtin.include_tasks: "{{ __converge.includes.on_event }}"
      vars:
        converge_event: "{{ __converge_delivery.event }}"
      when: __converge_delivery.event is defined

    # In the user's own play, this would also run the handlers that wait for the end of the play.
    - name: Run the handlers of the hook's roles
      ansible.builtin.meta: flush_handlers
      when: __converge.is_in_playbook

  rescue:
    - name: Keep the event for the next run
      ansible.builtin.set_fact:
        __converge_undelivered: "{{ __converge_undelivered | combine({__converge_delivery.event.id: __converge_problem}) }}"
      vars:
        __converge_problem: "on_event failed for {{ __converge_delivery.event.event }}: {{ __converge_failure | regex_replace('[.]$', '') }}"

- name: Record the outcome, and take the next event
  selfheal.cluster.event_queue:
    step: "{{ 'next' if __converge_remaining > 1 else 'finish' }}"
    delivered: "{{ '' if __converge_delivery.event.id in __converge_undelivered else __converge_delivery.event.id }}"
    failed: "{{ __converge_undelivered | list }}"
    only_trouble: "{{ __converge_only_trouble }}"
    event_timeout: "{{ __converge.event_timeout | string }}"
  register: __converge_delivery
  when: __converge_delivery.event is defined

- name: Fail because the hook failed
  ansible.builtin.fail:
    msg: "topology '{{ __converge.name }}': {{ __converge_undelivered.values() | unique | join('. ') }}. A later run repeats the event"
  when: __converge_undelivered | length > 0 and __converge_delivery.event is not defined and not __converge_only_trouble
