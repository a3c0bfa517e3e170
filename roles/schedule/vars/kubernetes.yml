---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
__schedule_kubernetes_labels:
  app.kubernetes.io/name: selfheal-cluster
  app.kubernetes.io/instance: "{{ schedule_name | string }}"
  app.kubernetes.io/component: schedule
  app.kubernetes.io/part-of: selfheal.cluster
  app.kubernetes.io/managed-by: ansible
# This ServiceAccount annotation lists the namespaces with Roles, so removal needs neither the inventories nor
# cluster-wide permissions.
__schedule_kubernetes_mark: selfheal.cluster/roles-in
# This one shows that there may be a Role for Events.
__schedule_kubernetes_events_mark: selfheal.cluster/events
# This one lists the kinds that only some schedules have, so that the others need no permissions on them.
__schedule_kubernetes_optional_mark: selfheal.cluster/monitoring
__schedule_kubernetes_optional_kinds: >-
  {{ (['PodDisruptionBudget'] if schedule_kubernetes_replicas | int > 1 else []) + __schedule_kubernetes_monitoring_kinds }}
__schedule_kubernetes_monitoring_kinds: >-
  {{ (['PodMonitor'] if schedule_kubernetes_pod_monitor | bool else []) + (['PrometheusRule'] if schedule_kubernetes_alerts | bool else []) }}
__schedule_kubernetes_events: "{{ 'auto' if schedule_kubernetes_events | string | lower == 'auto' else schedule_kubernetes_events | bool | string | lower }}"
# The role cannot test the permissions of whoever applies the manifests.
__schedule_kubernetes_wants_events: >-
  {{ __schedule_loops and (__schedule_kubernetes_events == 'true' or (__schedule_kubernetes_events == 'auto' and schedule_kubernetes_output is not defined)) }}
__schedule_kubernetes_scrape_annotations: >-
  {{ {'prometheus.io/scrape': 'true', 'prometheus.io/port': schedule_kubernetes_metrics_port | int | string}
     if schedule_kubernetes_metrics_port | int else {} }}
__schedule_kubernetes_grace: "{{ schedule_kubernetes_pod_spec.terminationGracePeriodSeconds | default(__schedule_kubernetes_needs.grace, true) | int }}"
__schedule_kubernetes_comment: "{{ __schedule_marker }} ({{ schedule_kubernetes_namespace }}/{{ schedule_name }})"
__schedule_kubernetes_files: /run/selfheal
# A relative path starts where ansible-playbook was started, as for the inventories.
__schedule_kubernetes_directory: "{{ schedule_kubernetes_output | regex_replace('^(?=[^/])', ('.' | realpath) ~ '/') }}"
__schedule_kubernetes_kustomizes: "{{ schedule_state == 'present' and schedule_kubernetes_kustomize | bool }}"
# A kustomization has the scripts as files, which the pod mounts. Otherwise they are part of the pod.
__schedule_kubernetes_scripts: "{{ ['run.sh'] + (['ready.sh', 'alive.sh'] if __schedule_loops else []) }}"
__schedule_kubernetes_script_texts: >-
  {{ lookup('ansible.builtin.file', *(__schedule_kubernetes_scripts | map('regex_replace', '^', 'kubernetes/')), rstrip=false, wantlist=true) }}
__schedule_kubernetes_script_paths: "{{ __schedule_kubernetes_scripts | map('regex_replace', '^', schedule_name ~ '.scripts/') }}"
# The checksum makes Kubernetes replace the pod when its files, secrets or mounted scripts change.
__schedule_kubernetes_annotations:
  selfheal.cluster/checksum: >-
    {{ __schedule_kubernetes_needs.checksum ~ ((__schedule_kubernetes_script_texts | join | hash('sha256'))[:8] if __schedule_kubernetes_kustomizes else '') }}
# This includes the content of the Secret, which must not become a fact: a verbose run prints facts.
__schedule_kubernetes_computed: >-
  {{ __schedule_project | selfheal.cluster.role_value('schedule_kubernetes',
       schedule_name, schedule_kubernetes_namespace | string, __schedule_interval, schedule_loop | bool, __schedule_watch,
       schedule_kubernetes_roles | default(none),
       dict.fromkeys(schedule_secrets) if schedule_kubernetes_output is defined else schedule_secrets,
       schedule_kubernetes_sources_in_secret | default(schedule_kubernetes_output is not defined) | bool,
       schedule_kubernetes_output is not defined, schedule_memory_claim | string | length > 0,
       '' if __schedule_project.config and schedule_kubernetes_ansible_cfg == __schedule_poll_config else schedule_kubernetes_ansible_cfg,
       schedule_kubernetes_wide_roles | bool, schedule_kubernetes_secret_refs,
       none if not __schedule_kubernetes_kustomizes
       else __schedule_kubernetes_directory | realpath if ansible_connection | default('') is regex('(^|[.])local$') else '') }}
__schedule_kubernetes_has_secret: "{{ schedule_secrets | length > 0 or __schedule_kubernetes_needs.secret_items | length > 0 }}"
# Only a state in ConfigMaps has a lock that orders the changes of several pods.
__schedule_kubernetes_may_overlap: "{{ not schedule_memory_claim and not __schedule_kubernetes_needs.unshared }}"
__schedule_kubernetes_workload: "{{ 'Deployment' if schedule_loop | bool else 'CronJob' }}"
__schedule_kubernetes_pod: >-
  {{ lookup('ansible.builtin.template', 'kubernetes/pod.yml.j2') | from_yaml
     | selfheal.cluster.role_value('schedule_pod_spec', schedule_name, schedule_kubernetes_pod_spec, __schedule_is_trial) }}
# A schedule's name has no dot. The template needs the namespaces with Roles, and the kinds.
__schedule_kubernetes_trial_name: "{{ schedule_name }}.trial"
__schedule_kubernetes_trial_objects: >-
  {{ lookup('ansible.builtin.template', 'kubernetes/identities.json.j2',
            template_vars={'__schedule_object_name': __schedule_kubernetes_trial_name, '__schedule_with_events': false})
     | from_json | rejectattr('kind', 'eq', 'ServiceAccount') }}
# The errors that OpenSSL reports only with X509_V_FLAG_X509_STRICT
__schedule_kubernetes_strict_checks:
  - CA cert does not include key usage extension
  - Path length given without key usage keyCertSign
  - (?:Path length|Key usage keyCertSign) invalid for non-CA cert
  - Missing (?:Authority|Subject) Key Identifier
  - (?:Authority|Subject) Key Identifier marked critical
  - Basic Constraints of CA cert not marked critical
  - Subject empty and Subject Alt Name extension not critical
# The ConfigMap of the schedule that this installation replaces. Without the API, the role cannot see that schedule.
__schedule_kubernetes_earlier: >-
  {{ [] if schedule_kubernetes_output is defined else __schedule_kubernetes_found.results | map(attribute='resources') | flatten }}
__schedule_kubernetes_installed: >-
  {{ __schedule_kubernetes_earlier | selectattr('kind', 'eq', 'ConfigMap') | first | default({})
     if __schedule_kubernetes_earlier | selectattr('kind', 'in', ['CronJob', 'Deployment']) else {} }}
