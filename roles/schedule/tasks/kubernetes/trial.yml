---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# The Job has the pod of the schedule. Kubernetes deletes it after a while if the play is interrupted.
- name: Try the project in a Job
  vars:
    __schedule_is_trial: true
    __schedule_kubernetes_job: "{{ __schedule_kubernetes_started.result.metadata.name | default('') }}"
    __schedule_kubernetes_trial_pod: "{{ __schedule_kubernetes_pods.resources | default([]) | first | default({}) }}"
    __schedule_kubernetes_container: >-
      {{ __schedule_kubernetes_trial_pod.status.containerStatuses | default([]) | selectattr('name', 'eq', 'converge')
         | map(attribute='state') | first | default({}) }}
    __schedule_kubernetes_phase: "{{ __schedule_kubernetes_trial_pod.status.phase | default('') }}"
    __schedule_kubernetes_has_ended: "{{ 'terminated' in __schedule_kubernetes_container or __schedule_kubernetes_phase in ['Succeeded', 'Failed'] }}"
    __schedule_kubernetes_exit_code: >-
      {{ __schedule_kubernetes_container.terminated.exitCode | default({'Succeeded': 0}[__schedule_kubernetes_phase]) | default(-1) }}
    # The container stops a run at the deadline and keeps its log. At the Job's deadline, Kubernetes deletes the pod.
    __schedule_kubernetes_longest_trial: "{{ __schedule_deadline + __schedule_kubernetes_grace + 60 }}"
    __schedule_kubernetes_trial_wait: "{{ __schedule_kubernetes_longest_trial if __schedule_kubernetes_phase == 'Running' else __schedule_deadline }}"
    __schedule_kubernetes_waiting: "{{ __schedule_kubernetes_container.waiting | default({}) }}"
  block:
    - name: Start the trial
      kubernetes.core.k8s:
        definition:
          apiVersion: batch/v1
          kind: Job
          metadata:
            generateName: "{{ schedule_name }}-trial"
            namespace: "{{ schedule_kubernetes_namespace | string }}"
            labels: "{{ __schedule_kubernetes_labels }}"
          spec:
            activeDeadlineSeconds: "{{ 3 * __schedule_kubernetes_longest_trial }}"
            backoffLimit: 0
            ttlSecondsAfterFinished: 600
            template:
              metadata:
                labels: "{{ __schedule_kubernetes_labels }}"
              spec: >-
                {{ __schedule_kubernetes_pod | selfheal.cluster.role_value('rename_references',
                     __schedule_kubernetes_trial_objects | map(attribute='kind'), schedule_name | string, __schedule_kubernetes_trial_name) }}
      register: __schedule_kubernetes_started
      changed_when: false
      failed_when: false

    - name: Wait for the trial to end
      kubernetes.core.k8s_info:
        kind: Pod
        namespace: "{{ schedule_kubernetes_namespace }}"
        label_selectors: ["job-name={{ __schedule_kubernetes_job }}"]
      register: __schedule_kubernetes_pods
      # A pod that an admission rule or a quota rejects never appears, and one without its image never starts.
      until: >-
        __schedule_kubernetes_has_ended or 'msg' in __schedule_kubernetes_pods
        or __schedule_kubernetes_waiting.reason | default('') is search('Err|BackOff|Invalid')
        or (not __schedule_kubernetes_trial_pod and __schedule_kubernetes_pods.attempts | default(0) > 5)
        or __schedule_kubernetes_pods.attempts | default(0) > __schedule_kubernetes_trial_wait // 3
      retries: "{{ __schedule_kubernetes_longest_trial // 3 + 2 }}"
      delay: 3
      failed_when: false
      when: __schedule_kubernetes_job | length > 0

    - name: Read why the trial has no pod
      kubernetes.core.k8s_info:
        api_version: v1
        kind: Event
        namespace: "{{ schedule_kubernetes_namespace }}"
        field_selectors: ["involvedObject.name={{ __schedule_kubernetes_job }}", reason=FailedCreate]
      register: __schedule_kubernetes_rejections
      failed_when: false
      when: __schedule_kubernetes_job | length > 0 and not __schedule_kubernetes_trial_pod

    - name: Read the output of the trial
      kubernetes.core.k8s_log:
        name: "{{ __schedule_kubernetes_trial_pod.metadata.name }}"
        namespace: "{{ schedule_kubernetes_namespace }}"
        container: converge
      register: __schedule_kubernetes_log
      failed_when: false
      when: __schedule_kubernetes_has_ended

    - name: Remove the Job of the trial
      kubernetes.core.k8s:
        api_version: batch/v1
        kind: Job
        name: "{{ __schedule_kubernetes_job }}"
        namespace: "{{ schedule_kubernetes_namespace }}"
        state: absent
        delete_options:
          propagationPolicy: Background
      changed_when: false
      failed_when: false
      when: __schedule_kubernetes_job | length > 0

    - name: Show the result of the trial
      selfheal.cluster.schedule_step:
        step: show_trial
        data:
          uses_ssh: "{{ __schedule_project.uses_ssh }}"
          # A run that was stopped reports its unfinished topologies as failed, which shows no mistake in the project.
          output: "{{ '' if __schedule_kubernetes_exit_code == 124 else __schedule_kubernetes_log.log | default('') }}"
          obstacle: >-
            {{ __schedule_kubernetes_started.msg | default(__schedule_kubernetes_pods.msg) | default(__schedule_kubernetes_log.msg)
               | default(__schedule_kubernetes_obstacle) }}
          consequence: The schedule was not changed.{{ __schedule_vault_hint }}
      register: __schedule_trial_verdict
      vars:
        __schedule_kubernetes_no_pod_cause: >-
          {{ __schedule_kubernetes_rejections.resources | default([]) | map(attribute='message') | last
             | default('Check the events of the namespace') }}
        __schedule_kubernetes_obstacle: >-
          {{ 'Kubernetes created no pod. ' ~ __schedule_kubernetes_no_pod_cause if not __schedule_kubernetes_trial_pod
             else 'its pod is ' ~ __schedule_kubernetes_phase ~ ' ' ~ __schedule_kubernetes_waiting.values() | join(': ')
             if not __schedule_kubernetes_has_ended
             else 'it was stopped after ' ~ __schedule_deadline ~ ' s (schedule_deadline), and scheduled runs may be stopped too. '
                  ~ 'Check that the pod can reach the sources and the members, or raise schedule_deadline or the CPU in schedule_kubernetes_resources'
             if __schedule_kubernetes_exit_code == 124
             else 'its container ran out of memory. Raise the limit in schedule_kubernetes_resources'
             if __schedule_kubernetes_container.terminated.reason | default('') == 'OOMKilled'
             else 'its container ended with the exit code ' ~ __schedule_kubernetes_exit_code ~ '. '
                  ~ __schedule_kubernetes_container.terminated.message | default('') | trim | regex_search('.*$')
             if __schedule_kubernetes_exit_code > 124 and __schedule_kubernetes_exit_code != 250 else '' }}
