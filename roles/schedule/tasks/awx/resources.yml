---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# What a job needs. The role creates these objects twice: for the trial, which reports no change, and for the schedule.
- name: Create the execution environment
  awx.awx.execution_environment:
    name: "{{ __schedule_awx_target.name }}"
    description: "{{ __schedule_awx.mark }}"
    organization: "{{ __schedule_awx_ids.organization }}"
    image: "{{ schedule_awx_image }}"
    pull: "{{ schedule_awx_image_pull }}"
    credential: "{{ schedule_awx_image_credential | default(__schedule_awx_target.image_credential | default(omit, true)) }}"
  register: __schedule_awx_applied_image
  changed_when: __schedule_awx_applied_image is changed and not __schedule_is_trial
  when: __schedule_awx_ids.organization != '' and __schedule_awx_target.needs.execution_environment

- name: Create the credentials
  ansible.builtin.import_tasks: credential.yml

- name: Create the project
  ansible.builtin.import_tasks: project.yml

- name: Create the inventory
  ansible.builtin.import_tasks: inventory.yml

# The checks come first, so that a schedule that cannot work is never created
- name: Check the imported topologies
  selfheal.cluster.schedule_step:
    step: check_topologies
    data:
      sources: "{{ __schedule_awx_sources.cluster_files }}"
  when: __schedule_awx_has_sources
