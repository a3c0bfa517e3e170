---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Check the options for AWX
  ansible.builtin.import_tasks: check.yml

- name: Check that awx.awx is installed
  ansible.builtin.import_tasks: available.yml

- name: Write the playbooks of the project
  ansible.builtin.include_tasks: awx/playbooks.yml
  when: schedule_awx_project_dir | length > 0

- name: Explain where the jobs keep their state
  ansible.builtin.debug:
    msg: >-
      {{ __schedule_subject }}: each job starts in a new container. A topology keeps its state only if its cluster file
      sets memory: kubernetes://NAMESPACE. Without stored state, members that must first be missing for some time (as
      with DNS, etcd and RabbitMQ) are never pruned. To store the state of all topologies, set schedule_awx_state_namespace.
  when: not schedule_memory_path and not schedule_awx_state_namespace

- name: Create the objects in AWX
  ansible.builtin.include_tasks: awx/session.yml
  vars:
    __schedule_awx_tasks: awx/objects.yml
