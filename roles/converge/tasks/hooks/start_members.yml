---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Members are added one at a time, so each run may leave another one to start.
- name: Run the event hooks before the next run replaces the events
  when: __converge_events | length > 0
  block:
    - name: Run the event hooks
      ansible.builtin.include_tasks: hooks/events.yml

  always:
    - name: Mark the events as handled
      ansible.builtin.set_fact:
        converge_result: "{{ converge_result | combine({'events': []}) }}"

# An unreachable host ends the play. If that has kept the member from starting before, on_event would never run.
- name: Deliver the trouble first
  ansible.builtin.include_tasks: hooks/on_event.yml
  loop: ["{{ inventory_hostname }}"]
  loop_control:
    loop_var: __converge_host
  vars:
    __converge_only_trouble: true
  when: __converge_has_backlog and not converge_result.changed

- name: Find the hosts of the members that were added
  selfheal.cluster.role_step:
    step: hooks
    data: "{{ __converge_awaiting }}"
  register: __converge_starting

- name: Call the hook once for each member
  block:
    - name: Start each member that was added
      ansible.builtin.include_tasks: "{{ __converge.includes.on_awaiting_start }}"
      loop: "{{ __converge_starting.events }}"
      loop_control:
        loop_var: converge_event
        label: "{{ converge_event.node }}"

  always:
    - name: Record that the hook has run
      selfheal.cluster.role_step:
        step: hooks

- name: Wait until the members have started
  selfheal.cluster.role_step:
    step: call
    module: membership_info
    into: __converge_poll
  register: __converge_attempt
  until: >-
    __converge_attempt.attempts | default(1) >= __converge_start_polls | int
    or __converge_poll.table.members | default([]) | selectattr('state', 'eq', 'unstarted')
       | selectattr('name', 'in', __converge_starting.events | map(attribute='node')) | length == 0
  retries: "{{ __converge_start_polls }}"
  delay: 3
  when: __converge.start_timeout > 0

- name: Keep the changes so far
  ansible.builtin.set_fact:
    __converge_earlier: "{{ converge_result }}"

- name: Converge the topology again
  selfheal.cluster.role_step:
    step: call
    module: membership
    into: converge_result
    # The removed members are gone, and the member that the hook has started may have one of their names.
    data: "{{ {} if __converge_earlier.msg | default('') else {'remove': []} }}"

- name: Add the earlier changes to the result
  ansible.builtin.set_fact:
    converge_result: >-
      {{ converge_result | combine({
           'changed': __converge_earlier.changed or converge_result.changed | default(false),
           'steps': __converge_earlier.steps + converge_result.steps | default([]),
           'connected': (__converge_earlier.connected + converge_result.connected | default([])) | unique,
           'pruned': __converge_earlier.pruned + converge_result.pruned | default([]),
         }) }}
    __converge_starts: "{{ __converge_starts | default(0) | int + 1 }}"

- name: Fail because the run has failed
  selfheal.cluster.role_step:
    step: fail
  when: __converge_must_fail

- name: Fail if a member did not start
  ansible.builtin.fail:
    msg: >-
      topology '{{ __converge.name }}': {{ __converge_not_started[0].node }} did not start, although the hook on_awaiting_start has run.
      Check the server's log on {{ __converge_not_started[0].host }}.
      If it needs more than {{ '%g' | format(__converge.start_timeout) }} s, raise start_timeout.
      The next run calls the hook again
  when: __converge_not_started | length > 0 and __converge.start_timeout > 0

- name: Start the next member
  ansible.builtin.include_tasks: hooks/start_members.yml
  when:
    - __converge_awaiting | length > 0 and __converge_not_started | length == 0
    - __converge_starts | int < __converge.max_rounds
