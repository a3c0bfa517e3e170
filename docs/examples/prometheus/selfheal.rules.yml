---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Alerts on the metrics that the role selfheal.cluster.report writes. Check them with 'promtool check rules selfheal.rules.yml'.
groups:
  - name: selfheal
    rules:
      - alert: ClusterSplit
        expr: selfheal_cluster_islands and on (instance, job, topology) selfheal_cluster_verdict{verdict="split"} == 1
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.topology }} is split into {{ $value }} islands"

      - alert: ClusterPartitioned
        expr: selfheal_cluster_verdict{verdict=~"partitioned|no_quorum"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.topology }}: its verdict is {{ $labels.verdict }}, which needs manual repair"

      - alert: ClusterDoesNotAnswer
        expr: selfheal_cluster_verdict{verdict="no_node_answers"} == 1
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "No node of cluster {{ $labels.topology }} answers"

      # Under the erlang driver, a RabbitMQ or shared Mnesia cluster is never whole, so this alert always fires for it.
      # Exclude such a topology by its label, as in {topology!="mq",verdict=~…}.
      - alert: ClusterNotWhole
        expr: selfheal_cluster_verdict{verdict=~"not_whole|empty"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.topology }} has had the verdict {{ $labels.verdict }} for ten minutes"
          description: "See the status page: a node is unreachable or unlinked, a change was refused, or the source lists no node."

      - alert: ClusterChangesForLong
        expr: selfheal_cluster_verdict{verdict="changing"} == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "A membership change in cluster {{ $labels.topology }} has been unfinished for an hour"

      - alert: ClusterDiscoveryFails
        expr: selfheal_cluster_verdict{verdict="discovery_failed"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The source of cluster {{ $labels.topology }} cannot be read, so the cluster is not being healed"

      - alert: ClusterRunFails
        expr: selfheal_cluster_failed == 1 unless on (instance, job, topology) selfheal_cluster_verdict{verdict=~"discovery_failed|no_node_answers"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Runs for cluster {{ $labels.topology }} fail, so the cluster is not being healed"

      - alert: ClusterStepHeld
        expr: selfheal_cluster_holds > 0
        labels: {severity: critical}
        annotations:
          summary: "A step did harm to cluster {{ $labels.topology }}, and is held"
          description: "See the status page for what was lost. Fix the cause, and run converge with converge_clear_holds=true."

      - alert: ClusterDiscoveryDoubtful
        expr: selfheal_cluster_discovery_status{status="partial"} == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The source of cluster {{ $labels.topology }} is only partly read, so nothing is pruned"

      # The metric is a timestamp rather than an age, because an age stored in the file would stop growing
      # when the schedule stops.
      - alert: ClusterReadingOld
        expr: time() - selfheal_cluster_reading_timestamp_seconds > 600
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.topology }} was read {{ $value | humanizeDuration }} ago: its schedule has stopped"
