---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Run a task file for each member, one at a time, without losing the quorum: -e rolling_tasks=restart.yml
- name: Work on the members, one at a time
  hosts: "{{ 'run' | selfheal.cluster.play_hosts | selfheal.cluster.interruptible }}"
  gather_facts: false
  # A failure in one topology also keeps the run from starting on the next.
  serial: 1
  strategy: ansible.builtin.linear
  # The tag always is on single tasks, because the user's tasks would inherit it from the play or a block around them.
  tasks:
    - name: Plan the run
      # --become is meant for the user's tasks. Another user would have another state directory.
      become: false
      tags: always
      vars:
        __rolling_step: true
      block:
        # The role schedule sets this variable in AWX, where an empty field would otherwise restart every cluster.
        - name: Require a limit if there are several topologies
          ansible.builtin.fail:
            msg: >-
              There are {{ groups.topologies | length }} topologies, and the job has no limit, so nothing was changed. Launch
              it again with a topology as its limit, such as {{ inventory_hostname }}, or with the limit all.
          when:
            - __rolling_requires_limit | default(false)
            - groups.topologies | length > 1 and not ansible_limit | default('')

        - name: Check the variables and the task file
          selfheal.cluster.rolling_step:
            step: check
            data:
              tasks: "{{ rolling_tasks | default('') }}"
          register: __rolling_file

        - name: Read the cluster
          selfheal.cluster.membership_info:
          register: __rolling_info

        - name: Read the addresses and attributes of the nodes
          selfheal.cluster.nodes_info:
          register: __rolling_source

        - name: Find the members' hosts, and put the members in order
          selfheal.cluster.rolling_step:
            step: plan
            data:
              info: "{{ __rolling_info }}"
              nodes: "{{ __rolling_source.nodes }}"
          register: __rolling

        - name: Keep the plan
          ansible.builtin.set_fact:
            __rolling_plan: "{{ __rolling.plan }}"

    - name: Work on each member
      ansible.builtin.include_tasks: tasks/rolling_member.yml
      tags: always
      loop: "{{ __rolling_plan.steps | map(attribute='name') }}"
      loop_control:
        loop_var: __rolling_name

    - name: Show the outcomes
      selfheal.cluster.rolling_step:
        step: report
        data:
          plan: "{{ __rolling_plan }}"
          visits: "{{ __rolling.visits }}"
      tags: always
