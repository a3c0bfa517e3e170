---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Tests for the alert rules. Run them with 'promtool test rules selfheal.rules.test.yml'.
rule_files: [selfheal.rules.yml]
evaluation_interval: 1m
tests:
  - name: A split is told after three minutes, once, and not as something else as well
    interval: 1m
    input_series:
      - series: selfheal_cluster_islands{topology="chat"}
        values: "1 2x20"
      - series: selfheal_cluster_verdict{topology="chat",verdict="split"}
        values: "0 1x20"
      - series: selfheal_cluster_verdict{topology="chat",verdict="not_whole"}
        values: "0x20"
      - series: selfheal_cluster_failed{topology="chat"}
        values: "0x20"
    alert_rule_test:
      - {eval_time: 3m, alertname: ClusterSplit, exp_alerts: []}
      - eval_time: 5m
        alertname: ClusterSplit
        exp_alerts:
          - exp_labels: {severity: critical, topology: chat}
            exp_annotations: {summary: Cluster chat is split into 2 islands}
      - {eval_time: 20m, alertname: ClusterNotWhole, exp_alerts: []}
      - {eval_time: 20m, alertname: ClusterRunFails, exp_alerts: []}

  - name: A held step is reported at once
    interval: 1m
    input_series:
      - series: selfheal_cluster_holds{topology="chat"}
        values: "0 0 1"
    alert_rule_test:
      - {eval_time: 1m, alertname: ClusterStepHeld, exp_alerts: []}
      - eval_time: 2m
        alertname: ClusterStepHeld
        exp_alerts:
          - exp_labels: {severity: critical, topology: chat}
            exp_annotations:
              summary: A step did harm to cluster chat, and is held
              description: See the status page for what was lost. Fix the cause, and run converge with converge_clear_holds=true.

  - name: Nodes that are kept apart on purpose are no split
    interval: 1m
    input_series:
      - series: selfheal_cluster_islands{topology="chat"}
        values: "2x20"
      - series: selfheal_cluster_verdict{topology="chat",verdict="split"}
        values: "0x20"
      - series: selfheal_cluster_verdict{topology="chat",verdict="whole"}
        values: "1x20"
    alert_rule_test:
      - {eval_time: 20m, alertname: ClusterSplit, exp_alerts: []}
      - {eval_time: 20m, alertname: ClusterNotWhole, exp_alerts: []}

  - name: A partition, and a lost quorum
    interval: 1m
    input_series:
      - series: selfheal_cluster_verdict{topology="mq",verdict="partitioned"}
        values: "1x20"
      - series: selfheal_cluster_verdict{topology="store",verdict="no_quorum"}
        values: "1x20"
    alert_rule_test:
      - eval_time: 2m
        alertname: ClusterPartitioned
        exp_alerts:
          - exp_labels: {severity: critical, topology: mq, verdict: partitioned}
            exp_annotations: {summary: "Cluster mq: its verdict is partitioned, which needs manual repair"}
          - exp_labels: {severity: critical, topology: store, verdict: no_quorum}
            exp_annotations: {summary: "Cluster store: its verdict is no_quorum, which needs manual repair"}

  - name: What stays outstanding is told after ten minutes
    interval: 1m
    input_series:
      - series: selfheal_cluster_verdict{topology="web",verdict="not_whole"}
        values: "1x20"
      - series: selfheal_cluster_discovery_status{topology="web",status="partial"}
        values: "1x20"
    alert_rule_test:
      - {eval_time: 9m, alertname: ClusterNotWhole, exp_alerts: []}
      - eval_time: 11m
        alertname: ClusterNotWhole
        exp_alerts:
          - exp_labels: {severity: warning, topology: web, verdict: not_whole}
            exp_annotations:
              summary: Cluster web has had the verdict not_whole for ten minutes
              description: "See the status page: a node is unreachable or unlinked, a change was refused, or the source lists no node."
      - eval_time: 16m
        alertname: ClusterDiscoveryDoubtful
        exp_alerts:
          - exp_labels: {severity: warning, topology: web, status: partial}
            exp_annotations: {summary: "The source of cluster web is only partly read, so nothing is pruned"}

  - name: Only a node that stays down is reported, even if some node is always down during a deploy
    interval: 1m
    input_series:
      - series: selfheal_cluster_verdict{topology="web",verdict="not_whole"}
        values: "0 1x40"
      - series: selfheal_cluster_unreachable_nodes{topology="web"}
        values: "0 1x28 stale _ 1x9"
      - series: selfheal_cluster_node_down{topology="web",node="a"}
        values: "_ 1x8 stale"
      - series: selfheal_cluster_node_down{topology="web",node="b"}
        values: "_x10 1x8 stale"
      - series: selfheal_cluster_node_down{topology="web",node="c"}
        values: "_x19 1x10 stale _ 1x9"
    alert_rule_test:
      - {eval_time: 11m, alertname: ClusterNodeDown, exp_alerts: []}
      - {eval_time: 11m, alertname: ClusterNotWhole, exp_alerts: []}
      - {eval_time: 28m, alertname: ClusterNodeDown, exp_alerts: []}
      - {eval_time: 28m, alertname: ClusterNotWhole, exp_alerts: []}
      - eval_time: 33m
        alertname: ClusterNodeDown
        exp_alerts:
          - exp_labels: {severity: warning, topology: web, node: c}
            exp_annotations: {summary: Node c of cluster web has not responded for ten minutes}

  - name: Unreachable nodes delay ClusterNotWhole by at most an hour, and only if they are named
    interval: 1m
    input_series:
      - series: selfheal_cluster_verdict{topology="named",verdict="not_whole"}
        values: "0 1x70"
      - series: selfheal_cluster_unreachable_nodes{topology="named"}
        values: "0 1x70"
      - series: selfheal_cluster_node_down{topology="named",node="a"}
        values: "_ 1x70"
      - series: selfheal_cluster_verdict{topology="unnamed",verdict="not_whole"}
        values: "0 1x70"
      - series: selfheal_cluster_unreachable_nodes{topology="unnamed"}
        values: "0 1x70"
    promql_expr_test:
      - expr: count by (topology) (ALERTS{alertname="ClusterNotWhole",alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{topology="unnamed"}', value: 1}]
      - expr: count by (topology) (ALERTS{alertname="ClusterNotWhole",alertstate="firing"})
        eval_time: 62m
        exp_samples: [{labels: '{topology="named"}', value: 1}, {labels: '{topology="unnamed"}', value: 1}]

  - name: An empty source is reported unless the policy allows it
    interval: 1m
    input_series:
      - series: selfheal_cluster_verdict{topology="allowed",verdict="empty"}
        values: "1x20"
      - series: selfheal_cluster_converged{topology="allowed"}
        values: "1x20"
      - series: selfheal_cluster_desired_nodes{topology="allowed"}
        values: "0x20"
      - series: selfheal_cluster_verdict{topology="web",verdict="empty"}
        values: "1x20"
      - series: selfheal_cluster_converged{topology="web"}
        values: "0x20"
      - series: selfheal_cluster_desired_nodes{topology="web"}
        values: "0x20"
    alert_rule_test:
      - eval_time: 11m
        alertname: ClusterNotWhole
        exp_alerts:
          - exp_labels: {severity: warning, topology: web, verdict: empty}
            exp_annotations:
              summary: Cluster web has had the verdict empty for ten minutes
              description: "See the status page: a node is unreachable or unlinked, a change was refused, or the source lists no node."

  - name: A change that does not end
    interval: 1m
    input_series:
      - series: selfheal_cluster_verdict{topology="store",verdict="changing"}
        values: "1x90"
    alert_rule_test:
      - {eval_time: 50m, alertname: ClusterChangesForLong, exp_alerts: []}
      - eval_time: 61m
        alertname: ClusterChangesForLong
        exp_alerts:
          - exp_labels: {severity: warning, topology: store, verdict: changing}
            exp_annotations: {summary: A membership change in cluster store has been unfinished for an hour}

  - name: What cannot be read is told once, by its cause
    interval: 1m
    input_series:
      - series: selfheal_cluster_failed{topology="pay"}
        values: "1x20"
      - series: selfheal_cluster_verdict{topology="pay",verdict="discovery_failed"}
        values: "1x20"
      - series: selfheal_cluster_failed{topology="far"}
        values: "1x20"
      - series: selfheal_cluster_verdict{topology="far",verdict="no_node_answers"}
        values: "1x20"
      - series: selfheal_cluster_failed{topology="chat"}
        values: "1x20"
    alert_rule_test:
      - eval_time: 6m
        alertname: ClusterRunFails
        exp_alerts:
          - exp_labels: {severity: warning, topology: chat}
            exp_annotations: {summary: "Runs for cluster chat fail, so the cluster is not being healed"}
      - eval_time: 6m
        alertname: ClusterDiscoveryFails
        exp_alerts:
          - exp_labels: {severity: warning, topology: pay, verdict: discovery_failed}
            exp_annotations: {summary: "The source of cluster pay cannot be read, so the cluster is not being healed"}
      - eval_time: 6m
        alertname: ClusterDoesNotAnswer
        exp_alerts:
          - exp_labels: {severity: critical, topology: far, verdict: no_node_answers}
            exp_annotations: {summary: No node of cluster far answers}

  - name: A schedule that has stopped
    interval: 1m
    input_series:
      - series: selfheal_cluster_reading_timestamp_seconds{topology="chat"}
        values: "0 60 120x20"
      - series: selfheal_cluster_reading_timestamp_seconds{topology="web"}
        values: "0+60x20"
    alert_rule_test:
      - {eval_time: 12m, alertname: ClusterReadingOld, exp_alerts: []}
      - eval_time: 13m
        alertname: ClusterReadingOld
        exp_alerts:
          - exp_labels: {severity: warning, topology: chat}
            exp_annotations: {summary: "Cluster chat was read 11m 0s ago: its schedule has stopped"}

  - name: A loop that crashes, has never started or has lost its pod is reported
    interval: 1m
    input_series:
      - series: up{app_kubernetes_io_name="selfheal-cluster",app_kubernetes_io_instance="selfheal",namespace="crashing",pod="a"}
        values: "1 1 1 0 0 0 1 0 0 0 1 0 0"
      - series: up{app_kubernetes_io_name="selfheal-cluster",app_kubernetes_io_instance="selfheal",namespace="invalid",pod="a"}
        values: "0x12"
      - series: up{app_kubernetes_io_name="selfheal-cluster",app_kubernetes_io_instance="selfheal",namespace="gone",pod="a"}
        values: "1 1 1 stale"
    alert_rule_test:
      - {eval_time: 2m, alertname: ClusterLoopDown, exp_alerts: []}
      - eval_time: 12m
        alertname: ClusterLoopDown
        exp_alerts:
          - exp_labels: {severity: warning, namespace: crashing, app_kubernetes_io_instance: selfheal}
            exp_annotations:
              summary: Loop crashing/selfheal is down or cannot be scraped
              description: Its clusters may not be healed, and their other alerts cannot fire. See the pod's Events and log.
          - exp_labels: {severity: warning, namespace: invalid, app_kubernetes_io_instance: selfheal}
            exp_annotations:
              summary: Loop invalid/selfheal is down or cannot be scraped
              description: Its clusters may not be healed, and their other alerts cannot fire. See the pod's Events and log.
          - exp_labels: {severity: warning, namespace: gone, app_kubernetes_io_instance: selfheal}
            exp_annotations:
              summary: Loop gone/selfheal is down or cannot be scraped
              description: Its clusters may not be healed, and their other alerts cannot fire. See the pod's Events and log.

  - name: A missed scrape, a replaced pod and a node exporter that is down are not reported as a loop that is down
    interval: 1m
    input_series:
      - series: up{app_kubernetes_io_name="selfheal-cluster",app_kubernetes_io_instance="selfheal",namespace="renewed",pod="a"}
        values: "1x7 0 1x5"
      - series: up{app_kubernetes_io_name="selfheal-cluster",app_kubernetes_io_instance="selfheal",namespace="replaced",pod="a"}
        values: "1 1 0 stale"
      - series: up{app_kubernetes_io_name="selfheal-cluster",app_kubernetes_io_instance="selfheal",namespace="replaced",pod="b"}
        values: "_ _ _ 0 1x10"
      - series: up{job="node",instance="host:9100"}
        values: "1 0x12"
      - series: selfheal_cluster_reading_timestamp_seconds{job="node",instance="host:9100",topology="chat"}
        values: "0 stale"
    promql_expr_test:
      - {eval_time: 12m, expr: 'count_over_time(ALERTS{alertstate="firing"}[12m])', exp_samples: []}

  - name: A missed scrape neither restarts a timer nor resolves an alert
    interval: 1m
    input_series:
      - series: selfheal_cluster_islands{topology="chat"}
        values: "2 2 stale 2 2 stale 2 1"
      - series: selfheal_cluster_verdict{topology="chat",verdict="split"}
        values: "1 1 stale 1 1 stale 1 0"
    alert_rule_test:
      - eval_time: 3m
        alertname: ClusterSplit
        exp_alerts: &split
          - exp_labels: {severity: critical, topology: chat}
            exp_annotations: {summary: Cluster chat is split into 2 islands}
      - {eval_time: 5m, alertname: ClusterSplit, exp_alerts: *split}
      - {eval_time: 7m, alertname: ClusterSplit, exp_alerts: []}
