---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Remove the name from DNS
  ansible.builtin.include_role:
    name: setup_world
    tasks_from: send
  vars:
    setup_world_request: [publish]

- name: Converge on a name that does not exist
  selfheal.cluster.membership:
  register: membership_nxdomain
  ignore_errors: true # noqa: ignore-errors

- name: Stop the DNS server
  ansible.builtin.include_role:
    name: setup_world
    tasks_from: send
  vars:
    setup_world_request: [hide]

- name: Converge without a DNS server
  selfheal.cluster.membership:
  register: membership_silence
  ignore_errors: true # noqa: ignore-errors

- name: Start the DNS server again
  ansible.builtin.include_role:
    name: setup_world
    tasks_from: send
  vars:
    setup_world_request: [show]

- name: Check that both failed and changed nothing
  ansible.builtin.assert:
    that:
      - item is failed
      - item is not changed
      - item.status == 'failed'
      - item.pruned == []
      - "'nothing was changed' in item.msg"
  loop:
    - "{{ membership_nxdomain }}"
    - "{{ membership_silence }}"
  loop_control:
    label: "{{ item.msg }}"

- name: Check that no member was removed
  ansible.builtin.include_role:
    name: setup_world
    tasks_from: verify
  vars:
    setup_world_mesh: "{{ setup_world_nodes }}"
