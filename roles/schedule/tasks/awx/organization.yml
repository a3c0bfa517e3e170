---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Read the Galaxy credentials of the organization, if there is one
  ansible.builtin.set_fact:
    __schedule_awx_galaxy: >-
      {{ (lookup('ansible.builtin.url', __schedule_awx_url ~ __schedule_awx_path, **__schedule_awx_reading) | from_json).results | map(attribute='name')
         if __schedule_awx_found.organization else [''] }}
  vars:
    __schedule_awx_path: "organizations/{{ __schedule_awx_found.organization.id }}/galaxy_credentials/"

- name: Make the organization, and fail if it cannot be given its Galaxy credentials
  block:
    - name: Make the organization, unless somebody else made it
      awx.awx.organization:
        name: "{{ schedule_awx_organization }}"
        description: "{{ __schedule_awx_mark }}"
        galaxy_credentials: "{{ __schedule_awx_galaxy_credentials }}"
      register: __schedule_awx_made_organization
      when: __schedule_awx_is_ours and __schedule_awx_galaxy | sort != schedule_awx_galaxy_credentials | map('string') | sort
  rescue:
    - name: Fail with the option that names them
      ansible.builtin.fail:
        msg: >-
          {{ __schedule_subject }}: schedule_awx_galaxy_credentials: {{ __schedule_awx_galaxy_credentials | join(', ') }}: AWX refuses the organization
          {{ schedule_awx_organization }} with them: {{ ansible_failed_result.msg }}. Name credentials of the kind Ansible Galaxy that AWX has, or if the
          image has all collections set []

- name: Check that the organization of somebody else has a Galaxy credential
  ansible.builtin.assert:
    that: __schedule_awx_is_ours or __schedule_awx_galaxy | length > 0 or schedule_awx_galaxy_credentials | length == 0
    quiet: true
    fail_msg: >-
      {{ __schedule_subject }}: schedule_awx_organization: {{ schedule_awx_organization }} was not made here and has no Galaxy credential, so that AWX would
      pass over the project's collections/requirements.yml without a word. Give it one in AWX, or if the image has all collections set
      schedule_awx_galaxy_credentials to []
