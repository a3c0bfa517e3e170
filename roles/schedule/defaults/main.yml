---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
schedule_name: selfheal
schedule_state: present
schedule_inventories: []
schedule_files: []
schedule_trial: true
schedule_test_event: true
schedule_fail_on_state: true
schedule_playbook: selfheal.cluster.converge
schedule_interval: 60
schedule_deadline: 300
schedule_loop: false
schedule_loop_duration: 3600
schedule_watch: auto
schedule_secrets: {}
schedule_memory_claim: ""
schedule_memory_path: ""
schedule_systemd_settings: {}
schedule_systemd_start: true
schedule_cron_mailto: ""
schedule_kubernetes_user: 1000
schedule_kubernetes_resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 512Mi}}
schedule_kubernetes_failed_jobs: 3
schedule_kubernetes_pod_spec: {}
schedule_kubernetes_events: auto
schedule_kubernetes_readiness: topologies
schedule_kubernetes_replicas: 1
schedule_kubernetes_metrics_port: 0
schedule_kubernetes_pod_monitor: false
schedule_kubernetes_alerts: false
schedule_kubernetes_monitoring_labels: {}
schedule_kubernetes_secret_refs: {}
schedule_kubernetes_wide_roles: false
schedule_kubernetes_kustomize: false
schedule_kubernetes_ansible_cfg: "{{ __schedule_poll_config if schedule_loop | bool else '' }}"
schedule_awx_host: "{{ lookup('ansible.builtin.env', 'CONTROLLER_HOST') }}"
schedule_awx_token: "{{ lookup('ansible.builtin.env', 'CONTROLLER_OAUTH_TOKEN') }}"
schedule_awx_username: "{{ lookup('ansible.builtin.env', 'CONTROLLER_USERNAME') }}"
schedule_awx_password: "{{ lookup('ansible.builtin.env', 'CONTROLLER_PASSWORD') }}"
schedule_awx_validate_certs: true
schedule_awx_organization: "{{ schedule_name }}"
schedule_awx_galaxy_credentials: [Ansible Galaxy]
schedule_awx_image: ""
schedule_awx_image_pull: missing
schedule_awx_project_url: ""
schedule_awx_project_branch: ""
schedule_awx_project_dir: ""
schedule_awx_state_namespace: ""
schedule_awx_state_host: ""
schedule_awx_joins_only: false
schedule_awx_inventories: []
schedule_awx_playbook: converge.yml
schedule_awx_update_timeout: 600
schedule_awx_forks: 10
schedule_awx_slices: 1
schedule_awx_credentials: []
schedule_awx_rolling_credentials: []
schedule_awx_notify: []
schedule_awx_alert_credential: ""
schedule_awx_operations: []
schedule_awx_approvers: []
schedule_awx_approver_teams: []
schedule_awx_survey: []
schedule_awx_update_secrets: true
