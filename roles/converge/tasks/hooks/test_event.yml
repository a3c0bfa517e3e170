---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Read the members
  selfheal.cluster.role_step:
    step: start
    module: membership_info
    needs_files: true

- name: Fail if the topology's options are invalid
  selfheal.cluster.role_step:
    step: fail
  when: __converge.event_timeout is not defined

- name: Fail if no topology has the hook
  ansible.builtin.fail:
    msg: "topology '{{ __converge.name }}': there is no hook to test. Set on_event to a task file"
  when: ansible_play_hosts_all | map('extract', hostvars) | selectattr('topology_on_event', 'defined') | length == 0

- name: Say that check mode tests nothing
  ansible.builtin.debug:
    msg: "{{ __converge.name }}: check mode sends no test event"
  when: ansible_check_mode

- name: Test the hook
  when: "'on_event' in __converge.files and not ansible_check_mode"
  timeout: "{{ __converge.event_timeout }}"
  block:
    - name: Create a test event
      selfheal.cluster.event_queue:
        step: test
      register: __converge_delivery

    - name: Run the hook on_event
      ansible.builtin.include_tasks: "{{ __converge.includes.on_event }}"
      loop: ["{{ __converge_delivery.event | default({}) }}"]
      loop_control:
        loop_var: converge_event
        label: test

    - name: Run the handlers of the hook's roles
      ansible.builtin.meta: flush_handlers

    - name: Show the outcome
      ansible.builtin.debug:
        msg: "{{ __converge.name }}: the hook on_event ran without an error. A task that skips the event 'test' was not tested"
