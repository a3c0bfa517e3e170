---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# What follows the module: the user's tasks, and a failure. One host does this for all hosts of the batch.
- name: Finish the role on one host
  when: __converge.host == inventory_hostname
  delegate_facts: false
  block:
    - name: Run the task files and the hooks
      block:
        - name: Converge the topology with its task files
          ansible.builtin.include_tasks: task_files/start.yml
          when: __converge.has_task_files

        - name: Fail because the run has failed
          selfheal.cluster.role_step:
            step: fail
          when: __converge_must_fail

        - name: Start the members that were added
          ansible.builtin.include_tasks: hooks/start_members.yml
          when: __converge_awaiting | length > 0

      # Hooks also run for the changes that were made before a failure
      always:
        - name: Run the event hooks
          ansible.builtin.include_tasks: hooks/after_run.yml
          when: __converge_events | length > 0 or __converge_has_backlog

    - name: Record that the role has finished
      ansible.builtin.set_fact:
        __converge_finished: "{{ __converge.id }}"
      when: ansible_play_batch | length > 1 and not __converge.is_in_playbook

- name: Share the outcome with the other hosts
  when: __converge.host != inventory_hostname
  delegate_facts: false
  block:
    - name: Take the final result
      ansible.builtin.set_fact:
        converge_result: "{{ hostvars[__converge.host].converge_result }}"

    - name: Stop if the role has failed
      ansible.builtin.fail:
        msg: "The role selfheal.cluster.converge has failed. The cause is in the output for {{ __converge.host }}"
      when: hostvars[__converge.host].__converge_finished | default('') != __converge.id
