---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Read the account for the state
  ansible.builtin.include_tasks: awx/state.yml
  vars:
    __schedule_awx_state_tasks: awx/state_find.yml
  when: schedule_awx_state_namespace is truthy

- name: Check that the account for the state can be created and used
  when: schedule_awx_state_namespace is truthy and schedule_state == 'present'
  block:
    - name: Check that no unrelated Kubernetes object has the account's name
      ansible.builtin.assert:
        that: __schedule_awx_foreign | length == 0
        quiet: true
        fail_msg: >-
          {{ __schedule_subject }}: schedule_awx_state_namespace: {{ schedule_awx_state_namespace }} already has the
          {{ __schedule_awx_foreign | join(', ') }} {{ __schedule_awx_account }}, which this role did not create for the AWX at
          {{ __schedule_awx_server }}. Choose another schedule_name, or delete those objects if nothing uses them.
      vars:
        __schedule_awx_foreign: "{{ __schedule_awx_state_existing | map(attribute='kind') | reject('in', __schedule_awx_state_own) }}"

    - name: Check that the jobs have no other credential for Kubernetes
      ansible.builtin.assert:
        that: __schedule_awx_others | length == 0
        quiet: true
        fail_msg: >-
          {{ __schedule_subject }}: schedule_awx_credentials: {{ __schedule_awx_others | join(', ') }}: a job can have only one
          credential for Kubernetes, and schedule_awx_state_namespace creates one. Remove one of the two options.
      vars:
        __schedule_awx_tokens: >-
          {{ (lookup('ansible.builtin.url', __schedule_awx_url ~ 'credentials/?page_size=200&credential_type__name='
                     ~ __schedule_awx_state_type | urlencode, **__schedule_awx_request) | from_json).results }}
        __schedule_awx_others: >-
          {{ __schedule_awx_credentials | map('string')
             | intersect(__schedule_awx_tokens | map(attribute='name') + __schedule_awx_tokens | map(attribute='id') | map('string')) }}
      when: __schedule_awx_credentials | length > 0

- name: Look for a credential whose account is not in this Kubernetes cluster
  when:
    - schedule_awx_state_namespace is truthy
    - __schedule_awx_earlier_namespace == schedule_awx_state_namespace | string
    - __schedule_awx_state_own | length == 0
    - __schedule_awx_stranded | length > 0
  vars:
    __schedule_awx_stranded: >-
      {{ (lookup('ansible.builtin.url', __schedule_awx_url ~ 'credentials/' ~ __schedule_awx_marked, **__schedule_awx_request) | from_json).results
         | selectattr('inputs.bearer_token', 'defined') | selectattr('inputs.host', 'defined') | first | default({}) }}
    __schedule_awx_mismatch: >-
      {{ __schedule_subject }}: the jobs keep their state at {{ __schedule_awx_stranded.inputs.host }}, but the Kubernetes cluster that
      you have selected has no account {{ __schedule_awx_account }} in the namespace {{ schedule_awx_state_namespace }}.
  block:
    # With the wrong kubeconfig context, the jobs would lose their pauses, holds and pending changes
    - name: Refuse to move the jobs to an empty state
      ansible.builtin.fail:
        msg: >-
          {{ __schedule_awx_mismatch }} Nothing was changed. Check your kubeconfig's context. If the account was deleted, or the state
          is meant to move, delete the credential "{{ __schedule_awx_stranded.name }}" in AWX and run the role again.
      when: schedule_state == 'present'

    - name: Report that the token may stay valid
      ansible.builtin.debug:
        msg: >-
          {{ __schedule_awx_mismatch }} If that is another cluster, the token stays valid. To revoke it, run there:
          kubectl -n {{ schedule_awx_state_namespace }} delete serviceaccount,role,rolebinding {{ __schedule_awx_account }}

# The role has no way to know whether today's kubeconfig still selects the same cluster
- name: Name the account that the schedule no longer uses
  ansible.builtin.debug:
    msg: >-
      {{ __schedule_subject }}: the jobs had their state in the namespace {{ __schedule_awx_earlier_namespace }}, which
      schedule_awx_state_namespace does not name. The state stays there, and its token stays valid. To revoke the token, run:
      kubectl -n {{ __schedule_awx_earlier_namespace }} delete serviceaccount,role,rolebinding {{ __schedule_awx_account }}
  when: __schedule_awx_earlier_namespace not in ['', schedule_awx_state_namespace | string]
