---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Note which host of the play runs the role
  ansible.builtin.set_fact:
    __converge_place: "{{ converge_result.place }}"
- name: Run the role once, on the controller
  when: __converge_place.host == inventory_hostname
  block:
    - name: Load the topology's variables
      ansible.builtin.include_tasks: "{{ __converge_place.file }}"
    - name: Record that the role has finished
      ansible.builtin.set_fact:
        __converge_finished: "{{ __converge_place.file }}"
- name: Share the outcome with the play's other hosts
  ansible.builtin.set_fact:
    converge_result: "{{ hostvars[__converge_place.host].converge_result }}"
  when: __converge_place.host != inventory_hostname
- name: Stop the other hosts too if the role has failed
  ansible.builtin.fail:
    msg: "topology '{{ __converge_name }}': the role has failed. The cause is in the output for {{ __converge_place.host }}"
  when: hostvars[__converge_place.host].__converge_finished | default('') != __converge_place.file
