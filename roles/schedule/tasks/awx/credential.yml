---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Create the credential
  awx.awx.credential:
    name: "{{ __schedule_awx_target.name }}"
    description: "{{ __schedule_awx.mark }}"
    organization: "{{ __schedule_awx_ids.organization }}"
    credential_type: "{{ __schedule_awx_ids.credential_type }}"
    inputs: "{{ __schedule_awx_secrets }}"
    update_secrets: false
  register: __schedule_awx_applied_credential
  changed_when: __schedule_awx_applied_credential is changed and not __schedule_is_trial
  no_log: true
  when:
    - __schedule_awx_secrets | length > 0 and __schedule_awx_ids.credential_type != '' and __schedule_awx_ids.organization != ''
    - "'credential' not in __schedule_awx_kept"

# AWX refuses to inject ANSIBLE_VAULT_PASSWORD_FILE, and has a credential type of its own instead
- name: Create the Vault credential
  awx.awx.credential:
    name: "{{ __schedule_awx_target.name }} vault"
    description: "{{ __schedule_awx.mark }}"
    organization: "{{ __schedule_awx_ids.organization }}"
    credential_type: Vault
    inputs: "{{ __schedule_awx_vault_inputs }}"
    update_secrets: false
  register: __schedule_awx_applied_vault
  changed_when: __schedule_awx_applied_vault is changed and not __schedule_is_trial
  no_log: true
  when:
    - "'ANSIBLE_VAULT_PASSWORD' in schedule_secrets and __schedule_awx_ids.organization != ''"
    - "'vault_credential' not in __schedule_awx_kept"

- name: Create the credential for the state
  awx.awx.credential:
    name: "{{ __schedule_awx_target.found.state_credential | default(__schedule_awx_state_name) }}"
    new_name: "{{ __schedule_awx_state_name }}"
    description: "{{ __schedule_awx.mark }}"
    organization: "{{ __schedule_awx_ids.organization }}"
    credential_type: "{{ __schedule_awx_token.type }}"
    inputs: "{{ __schedule_awx_token.inputs }}"
    update_secrets: false
  register: __schedule_awx_applied_state
  changed_when: __schedule_awx_applied_state is changed and not __schedule_is_trial
  no_log: true
  when: __schedule_awx_state_name != '' and __schedule_awx_ids.organization != ''

# AWX reveals neither a secret nor whether a request has changed it, and a stored digest would let readers guess it.
# The modules above would report a change and a warning for each such request.
- name: Write the current secrets to the existing credentials
  ansible.builtin.uri:
    url: "{{ __schedule_awx.url }}credentials/{{ __schedule_awx_ids[__schedule_item] }}/"
    method: PATCH
    body_format: json
    body:
      inputs: >-
        {{ __schedule_awx_secrets if __schedule_item == 'credential'
           else __schedule_awx_vault_inputs if __schedule_item == 'vault_credential' else __schedule_awx_token.inputs }}
    timeout: 60
  loop: [credential, vault_credential, state_credential]
  loop_control:
    loop_var: __schedule_item
  no_log: true
  when:
    - schedule_awx_update_secrets | bool or __schedule_item == 'state_credential'
    - __schedule_awx_ids[__schedule_item] != '' and not (ansible_check_mode or __schedule_is_trial)
