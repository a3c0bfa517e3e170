---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Change the objects through the API
  module_defaults:
    group/kubernetes.core.k8s:
      kubeconfig: "{{ schedule_kubernetes_kubeconfig | default(omit) }}"
      context: "{{ schedule_kubernetes_context | default(omit) }}"
      host: "{{ schedule_kubernetes_host | default(omit) }}"
      api_key: "{{ schedule_kubernetes_api_key | default(omit) }}"
      ca_cert: "{{ schedule_kubernetes_ca_cert | default(omit) }}"
      validate_certs: "{{ schedule_kubernetes_validate_certs | default(omit) }}"
  vars:
    # A Role has the name of a namespace in front, which nobody else gives it.
    __schedule_kubernetes_named: >-
      {{ lookup('ansible.builtin.template', 'kubernetes/identities.json.j2', template_vars={
           '__schedule_role_namespaces': [],
           '__schedule_kinds': ['Secret', 'CronJob', 'Deployment']})
         | from_json }}
    __schedule_kubernetes_there: "{{ __schedule_kubernetes_found.results | map(attribute='resources') | flatten }}"
    __schedule_kubernetes_strangers: >-
      {%- set part = 'app.kubernetes.io/part-of' -%}
      {%- for object in __schedule_kubernetes_there
            if (object.metadata.labels | default({}, true))[part] | default('') != __schedule_kubernetes_labels[part] -%}
      {{ object.kind }}{{ ' ' }}
      {%- endfor -%}
    __schedule_kubernetes_strange: "{{ __schedule_kubernetes_strangers | default('', true) | split }}"
    __schedule_kubernetes_in_the_way: "{{ __schedule_kubernetes_objects | map(attribute='kind') | select('in', __schedule_kubernetes_strange) }}"
    __schedule_kubernetes_account: "{{ __schedule_kubernetes_there | selectattr('kind', 'eq', 'ServiceAccount') | first | default({}) }}"
    __schedule_kubernetes_role_namespaces: >-
      {{ (__schedule_kubernetes_account.metadata.annotations | default({}, true))[__schedule_kubernetes_mark] | default('') | split(',') | select }}
    __schedule_kubernetes_leftovers: >-
      {{ lookup('ansible.builtin.template', 'kubernetes/identities.json.j2', template_vars={
           '__schedule_role_namespaces': __schedule_kubernetes_role_namespaces,
           '__schedule_kinds': ['Secret', 'CronJob', 'Deployment']})
         | from_json
         | difference(__schedule_kubernetes_objects) | rejectattr('kind', 'in', __schedule_kubernetes_strange) | reverse }}
  block:
    - name: Read what has the name of the schedule
      kubernetes.core.k8s_info:
        api_version: "{{ item.apiVersion }}"
        kind: "{{ item.kind }}"
        name: "{{ schedule_name }}"
        namespace: "{{ schedule_kubernetes_namespace }}"
      no_log: "{{ item.kind == 'Secret' }}"
      loop: "{{ __schedule_kubernetes_named }}"
      loop_control:
        label: "{{ item.kind }}"
      register: __schedule_kubernetes_found

    # A schedule called chat must not take the place of what an app of this name has, nor take it away.
    - name: Check that nothing of somebody else has the name
      ansible.builtin.assert:
        that: __schedule_kubernetes_in_the_way | length == 0
        quiet: true
        fail_msg: >-
          {{ __schedule_subject }}: schedule_name: there is {{ __schedule_kubernetes_in_the_way | map('regex_replace', '$', ' ' ~ schedule_name) | join(', ') }}
          in namespace {{ schedule_kubernetes_namespace }} already, which this role has not made; choose another name

    # What the API answers may hold the secrets, so that this is apart from the rest.
    - name: Remove the secrets that are no longer needed
      kubernetes.core.k8s:
        definition: "{{ __schedule_kubernetes_leftovers | selectattr('kind', 'eq', 'Secret') }}"
        state: absent
      no_log: true
      when: __schedule_kubernetes_leftovers | selectattr('kind', 'eq', 'Secret') | length > 0

    - name: Remove the other objects that are no longer needed
      kubernetes.core.k8s:
        definition: "{{ __schedule_kubernetes_leftovers | rejectattr('kind', 'eq', 'Secret') }}"
        state: absent
        delete_options:
          propagationPolicy: Background

    - name: Apply the secrets
      kubernetes.core.k8s:
        definition: "{{ lookup('ansible.builtin.template', 'kubernetes/objects.yml.j2') | from_yaml_all }}"
        apply: true
        server_side_apply: &managed
          field_manager: selfheal.cluster
          force_conflicts: true
      diff: false
      no_log: true
      when: __schedule_kubernetes_batch | length > 0
      vars:
        __schedule_kubernetes_batch: "{{ __schedule_kubernetes_objects | selectattr('kind', 'eq', 'Secret') }}"

    # All at once takes a fraction of the time, and each by itself shows its difference.
    - name: Apply the other objects
      kubernetes.core.k8s:
        definition: "{{ lookup('ansible.builtin.template', 'kubernetes/objects.yml.j2') | from_yaml_all }}"
        apply: true
        server_side_apply: *managed
      register: __schedule_kubernetes_applied
      loop: "{{ __schedule_kubernetes_others if ansible_diff_mode or not __schedule_kubernetes_others else [__schedule_kubernetes_others] }}"
      loop_control:
        loop_var: __schedule_kubernetes_batch
        label: "{{ [__schedule_kubernetes_batch] | flatten | map(attribute='kind') | join(', ') }}"
        break_when: __schedule_kubernetes_applied is failed
      vars:
        __schedule_kubernetes_others: "{{ __schedule_kubernetes_objects | rejectattr('kind', 'eq', 'Secret') }}"
