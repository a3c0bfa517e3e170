---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Work on one member
  vars:
    __rolling_resume: "{{ __rolling_plan.resume[__rolling_index] }}"
  block:
    - name: Wait until it is safe to stop {{ rolling_node.name }}
      selfheal.cluster.maintenance:
        node: "{{ rolling_node.name }}"
        state: present
        wait_timeout: "{{ rolling_wait_timeout | default(omit) }}"
        expires_after: "{{ rolling_expires_after | default(omit) }}"
        force: "{{ rolling_force | default(omit) }}"
      become: false
      timeout: 0
      register: __rolling_begin
      # Check mode restarts no member that is down, so the others would wait for it. The table shows that.
      failed_when: __rolling_begin.failed | default(false) and not (ansible_check_mode and __rolling_begin.reasons | default([]))

    # The name says how to resume, because a run that is killed or loses a host prints no report.
    - name: Run the tasks for {{ rolling_node.name ~ (' (to resume here, add ' ~ __rolling_resume ~ ')' if __rolling_resume else '') }}
      ansible.builtin.include_tasks: "{{ __rolling_file.path }}"

    - name: Wait for the return of {{ rolling_node.name }}
      selfheal.cluster.maintenance:
        node: "{{ rolling_node.name }}"
        state: absent
        wait_timeout: "{{ rolling_wait_timeout | default(omit) }}"
      become: false
      timeout: 0
      register: __rolling_end
      failed_when: __rolling_end.failed | default(false) and not (ansible_check_mode and __rolling_end.reasons | default([]))

    - name: Record the outcome for {{ rolling_node.name }}
      ansible.builtin.set_fact:
        __rolling_visits: "{{ __rolling_visits + [{'begin': __rolling_begin, 'end': __rolling_end}] }}"
        __rolling_end: null

  rescue:
    - name: Show the outcomes, and stop
      selfheal.cluster.rolling_step:
        step: report
        data:
          plan: "{{ __rolling_plan }}"
          visits: "{{ __rolling_visits + [{'begin': __rolling_begin, 'end': __rolling_end | default(none), 'failure': true}] }}"
