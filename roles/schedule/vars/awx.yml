---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# The name and the settings of the objects that resources.yml creates
__schedule_awx_target: "{{ __schedule_awx.trial if __schedule_is_trial else __schedule_awx }}"
# The schedule's credentials that the trial uses too
__schedule_awx_kept: "{{ __schedule_awx.trial.found if __schedule_is_trial else {} }}"
__schedule_awx_known_clusters:
  installed: "{{ __schedule_awx.installed }}"
  earlier: "{{ __schedule_awx.tried }}"
  tried: "{{ __schedule_awx_trial_result.tried if __schedule_has_trial else none }}"
# The IDs of the objects that the role has created or found so far. Check mode creates nothing, so an ID may be empty.
__schedule_awx_ids:
  organization: "{{ __schedule_awx_applied_organization.id | default(__schedule_awx.found.organization) | default('') | string }}"
  execution_environment: "{{ __schedule_awx_applied_image.id | default(__schedule_awx_target.found.execution_environment) | default('') | string }}"
  credential_type: "{{ __schedule_awx_applied_type.id | default(__schedule_awx.found.credential_type) | default('') | string }}"
  inventory: "{{ __schedule_awx_applied_inventory.id | default(__schedule_awx_target.found.inventory) | default('') | string }}"
  alert_inventory: "{{ __schedule_awx_applied_alert_inventory.id | default(__schedule_awx.found.alert_inventory) | default('') | string }}"
  credential: "{{ __schedule_awx_applied_credential.id | default(__schedule_awx_kept.credential) | default('') | string }}"
  vault_credential: "{{ __schedule_awx_applied_vault.id | default(__schedule_awx_kept.vault_credential) | default('') | string }}"
  state_credential: "{{ __schedule_awx_applied_state.id | default(__schedule_awx_target.found.state_credential) | default('') | string }}"
  project: "{{ __schedule_awx_applied_project.id | default('') | string }}"
  job_template: "{{ __schedule_awx_applied_template.id | default('') | string }}"
  schedule: "{{ __schedule_awx_applied_schedule.id | default(__schedule_awx_schedule.id) | default('') | string }}"
__schedule_awx_has_sources: "{{ '' not in [__schedule_awx_ids.execution_environment, __schedule_awx_ids.inventory, __schedule_awx_ids.project] }}"
__schedule_awx_own_credentials: >-
  {{ ([__schedule_awx_ids.credential] if __schedule_awx_secrets else [])
     + ([__schedule_awx_ids.vault_credential] if 'ANSIBLE_VAULT_PASSWORD' in schedule_secrets else [])
     + ([__schedule_awx_ids.state_credential] if schedule_awx_state_namespace else []) }}
__schedule_awx_job_credentials: "{{ __schedule_awx_own_credentials + __schedule_awx.credentials }}"
__schedule_awx_state_name: "{{ __schedule_awx_target.name ~ ' state' if schedule_awx_state_namespace and __schedule_awx_token.inputs is defined else '' }}"

# For up to a minute after a job, while it stores the job's events, AWX refuses a removal with 403
__schedule_awx_is_busy: >-
  {{ __schedule_awx_removed is failed
     and ('running jobs' in __schedule_awx_removed.msg
          or ('HTTP 403' in __schedule_awx_removed.msg and __schedule_awx_removed.attempts | default(0) < 15)) }}

__schedule_awx_is_updating: "{{ __schedule_awx_now.json.status | default('') in ['new', 'pending', 'waiting', 'running'] }}"

# These include secrets, so they must not become facts: a verbose run prints facts.
__schedule_awx_secrets: "{{ schedule_secrets | dict2items | rejectattr('key', 'eq', 'ANSIBLE_VAULT_PASSWORD') | items2dict }}"
__schedule_awx_vault_inputs:
  vault_password: "{{ schedule_secrets.ANSIBLE_VAULT_PASSWORD | default('') | trim }}"
__schedule_awx_state_existing: "{{ __schedule_awx_state_found.results | map(attribute='resources') | flatten }}"
__schedule_awx_state_kept: "{{ __schedule_awx_state_existing | rejectattr('kind', 'in', __schedule_awx_account.stale) }}"
__schedule_awx_state_secret: >-
  {{ (__schedule_awx_state_issued.resources | default([]) + __schedule_awx_state_kept)
     | selectattr('data.token', 'defined') | map(attribute='data') | first | default({}) }}
