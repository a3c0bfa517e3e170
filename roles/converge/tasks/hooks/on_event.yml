---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Deliver the waiting events
  block:
    - name: Take the first event
      selfheal.cluster.event_queue:
        step: next
        event_timeout: "{{ __converge_event_timeout | string }}"
        failed_early: "{{ converge_result.waiting_events is not defined }}"
      register: __converge_delivery

    - name: Deliver each event
      ansible.builtin.include_tasks: hooks/deliver_event.yml
      loop: "{{ range(converge_result.waiting_events | default(3), 0, -1) | list }}"
      loop_control:
        loop_var: __converge_remaining
      when: __converge_delivery.event is defined

  rescue:
    - name: Keep the event for the next run
      selfheal.cluster.event_queue:
        step: fail
        event_timeout: "{{ __converge_event_timeout | string }}"

    - name: Fail because the hook failed
      ansible.builtin.fail:
        msg: >-
          topology '{{ __converge_name }}': on_event failed{{ __converge_about }}: {{ __converge_failure | regex_replace('[.]$', '') }}.
          A later run repeats the event
      vars:
        __converge_about: "{{ ' for ' ~ __converge_delivery.event.event if __converge_delivery.event is defined else '' }}"
