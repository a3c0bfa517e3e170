---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Read the Galaxy credentials of the organization, if it exists
  ansible.builtin.set_fact:
    __schedule_awx_galaxy: >-
      {{ (lookup('ansible.builtin.url', __schedule_awx_url ~ __schedule_awx_path, **__schedule_awx_request) | from_json).results | map(attribute='name')
         if __schedule_awx_found.organization else [''] }}
  vars:
    __schedule_awx_path: "organizations/{{ __schedule_awx_found.organization.id }}/galaxy_credentials/"

- name: Create the organization with its Galaxy credentials
  block:
    - name: Create or update the organization if this role owns it
      awx.awx.organization:
        name: "{{ schedule_awx_organization }}"
        description: "{{ __schedule_awx_mark }}"
        galaxy_credentials: "{{ __schedule_awx_galaxy_credentials }}"
      register: __schedule_awx_applied_organization
      when: __schedule_awx_is_ours and __schedule_awx_galaxy | sort != schedule_awx_galaxy_credentials | map('string') | sort
  rescue:
    - name: Fail because AWX rejected the Galaxy credentials
      ansible.builtin.fail:
        msg: >-
          {{ __schedule_subject }}: schedule_awx_galaxy_credentials: {{ __schedule_awx_galaxy_credentials | join(', ')
          }}: AWX rejected these credentials for the organization {{ schedule_awx_organization }}: {{
          ansible_failed_result.msg }}. List existing credentials of the type Ansible Galaxy, or set [] if the image
          contains all collections.

- name: Check that an existing organization has a Galaxy credential
  ansible.builtin.assert:
    that: __schedule_awx_is_ours or __schedule_awx_galaxy | length > 0 or schedule_awx_galaxy_credentials | length == 0
    quiet: true
    fail_msg: >-
      {{ __schedule_subject }}: schedule_awx_organization: {{ schedule_awx_organization }} was not created by this role
      and has no Galaxy credential, so AWX would silently ignore the project's collections/requirements.yml. Add a
      Galaxy credential in AWX, or set schedule_awx_galaxy_credentials to [] if the image contains all collections.
