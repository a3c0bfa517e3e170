---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# AWX injects each secret into a job as a file
- name: Create the credential type
  awx.awx.credential_type:
    name: "{{ __schedule_awx_type }}"
    description: "{{ __schedule_awx_mark }}"
    kind: cloud
    inputs: "{{ __schedule_awx_inputs }}"
    injectors: "{{ __schedule_awx_injectors }}"
  register: __schedule_awx_applied_type
  when:
    - __schedule_awx_secrets | length > 0
    - >-
      [__schedule_awx_found.credential_type.inputs | default, __schedule_awx_found.credential_type.injectors | default]
      != [__schedule_awx_inputs, __schedule_awx_injectors]
  vars:
    __schedule_awx_names: "{{ __schedule_awx_secrets | sort }}"
    __schedule_awx_inputs:
      fields: >-
        {{ dict(__schedule_awx_names | zip(__schedule_awx_names)) | dict2items(key_name='id', value_name='label')
           | map('combine', {'type': 'string', 'secret': true, 'multiline': true}) }}
      required: "{{ __schedule_awx_names }}"
    # AWX resolves these templates, not Ansible
    __schedule_awx_injectors:
      file: "{{ dict(__schedule_awx_names | map('regex_replace', '^', 'template.') | zip(__schedule_awx_names | map('regex_replace', '(.+)', '{{ \\1 }}'))) }}"
      env: >-
        {{ dict(__schedule_awx_names | map('regex_replace', '(.+)', '\1_FILE')
                | zip(__schedule_awx_names | map('regex_replace', '(.+)', '{{ tower.filename.\1 }}'))) }}

- name: Create the credential
  awx.awx.credential:
    name: "{{ schedule_name }}"
    description: "{{ __schedule_awx_mark }}"
    organization: "{{ __schedule_awx_organization_id }}"
    credential_type: "{{ __schedule_awx_credential_type.id | string }}"
    inputs: "{{ __schedule_awx_secrets }}"
    update_secrets: "{{ schedule_awx_update_secrets }}"
  register: __schedule_awx_applied_credential
  no_log: true
  when:
    - __schedule_awx_secrets | length > 0
    - __schedule_awx_credential_type.id is defined
    - __schedule_awx_organization_id != ''

# AWX refuses to inject ANSIBLE_VAULT_PASSWORD_FILE, and has a credential type of its own instead
- name: Create the Vault credential
  awx.awx.credential:
    name: "{{ __schedule_awx_vault_name }}"
    description: "{{ __schedule_awx_mark }}"
    organization: "{{ __schedule_awx_organization_id }}"
    credential_type: Vault
    inputs:
      vault_password: "{{ schedule_secrets.ANSIBLE_VAULT_PASSWORD | trim }}"
    update_secrets: "{{ schedule_awx_update_secrets }}"
  register: __schedule_awx_applied_vault
  no_log: true
  when:
    - __schedule_awx_has_vault
    - __schedule_awx_organization_id != ''

- name: Create the credential for the state
  awx.awx.credential:
    name: "{{ __schedule_awx_state_name }}"
    description: "{{ __schedule_awx_mark }}"
    organization: "{{ __schedule_awx_organization_id }}"
    credential_type: "{{ __schedule_awx_state_type }}"
    inputs: "{{ __schedule_awx_state_inputs }}"
    update_secrets: "{{ schedule_awx_update_secrets }}"
  register: __schedule_awx_applied_state
  no_log: true
  when:
    - __schedule_awx_state_name != ''
    - __schedule_awx_organization_id != ''
