---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# The trial has objects of its own, so that a failure leaves the installed schedule as it is.
- name: Try the new settings with objects of their own
  vars:
    # Ansible runs the section always after a failure too.
    __schedule_awx_has_failed: "{{ __schedule_awx_trial_state != 'passed' }}"
  block:
    - name: Record that the trial has begun
      ansible.builtin.set_fact:
        __schedule_awx_trial_state: begun

    - name: Create the image, the credentials, the project and the inventory of the trial
      ansible.builtin.import_tasks: resources.yml

    # AWX refuses a template whose playbook the project lacks.
    - name: Check that the project has the schedule's playbook
      awx.awx.job_template:
        name: "{{ __schedule_awx_target.name }}"
        description: "{{ __schedule_awx.mark }}"
        organization: "{{ __schedule_awx_ids.organization }}"
        inventory: "{{ __schedule_awx_ids.inventory }}"
        project: "{{ __schedule_awx_ids.project }}"
        playbook: "{{ schedule_awx_playbook }}"
      changed_when: false

    - name: Try the project in a job
      ansible.builtin.include_tasks: awx/trial.yml
      when: __schedule_has_trial

    - name: Compare the clusters with those of the installed schedule
      selfheal.cluster.schedule_step:
        step: compare_healed
        data: "{{ __schedule_awx_known_clusters }}"

    - name: Record that the trial has passed
      ansible.builtin.set_fact:
        __schedule_awx_trial_state: passed
  always:
    - name: Remove the objects of the trial
      ansible.builtin.include_tasks: awx/remove_trial.yml
      vars:
        __schedule_awx_new_type: >-
          {{ [__schedule_awx_ids.credential_type] | select
             if __schedule_awx_has_failed and 'credential_type' not in __schedule_awx.found else [] }}

    # All projects of an organization share these credentials.
    - name: Restore the Galaxy credentials of the organization
      awx.awx.organization:
        name: "{{ schedule_awx_organization }}"
        galaxy_credentials: "{{ __schedule_awx.earlier_galaxy_credentials }}"
      when: __schedule_awx_has_failed and __schedule_awx.needs.organization and 'organization' in __schedule_awx.found

    - name: Remove an account for the state that only the trial has used
      ansible.builtin.include_tasks: awx/state.yml
      vars:
        __schedule_awx_state_tasks: awx/state_absent.yml
        __schedule_awx_account:
          own: [ServiceAccount, Role, RoleBinding, Secret]
      when: __schedule_awx_has_failed and schedule_awx_state_namespace is truthy and __schedule_awx_state_existing | length == 0
