# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The tests that CI runs after ``make test``: those whose failure would mean a lost member, lost data or a lost quorum.

CI has a fixed budget, so a test that enters one of these lists must fit into it, or replace another test.
"""


def _tests(file: str, *names: str) -> tuple[str, ...]:
    return tuple(f"{file}::test_{name}" for name in names)


# --- Member tables ---
RABBITMQ = (
    *_tests(
        "system/rabbitmq/test_rabbitmq.py",
        "every_function_that_an_erlang_script_calls_exists_or_is_checked_for_first",
        "three_fresh_nodes_become_one_cluster_and_a_dead_one_is_replaced",
        "member_with_the_last_replica_of_a_queue_is_removed_only_with_accept_loss",
        "standalone_nodes_with_messages_or_a_crashed_virtual_host_are_not_joined",
        "running_member_is_removed_without_losing_a_message",
        "dead_member_stays_while_a_queue_has_no_quorum_without_it",
        "queue_declared_during_a_join_is_not_lost",
    ),
    *_tests("system/rabbitmq/test_rabbitmq_doubt.py", "no_member_is_removed_while_it_is_frozen_or_without_a_quorum"),
    *_tests(
        "system/rabbitmq/test_rabbitmq_rolling.py",
        "member_may_not_stop_while_another_member_is_lagging_drained_or_dead",
    ),
    *_tests("system/rabbitmq/test_rabbitmq_hand_on.py", "running_broker_leaves_once_its_replacement_has_the_messages"),
    *_tests(
        "system/rabbitmq/test_rabbitmq_definitions.py", "join_does_not_import_old_definitions_over_those_of_the_cluster"
    ),
)
MNESIA = (
    *_tests("system/rabbitmq/test_rabbitmq_doubt.py", "partition_is_reported_and_no_member_is_removed"),
    *_tests(
        "system/rabbitmq/test_rabbitmq_mnesia_settings.py",
        "last_synchronised_copy_of_a_mirrored_queue_stays",
        "last_disc_node_stays_until_another_has_joined",
    ),
)
_MOVE = _tests("system/redis_cluster/test_redis_cluster.py", "shard_is_added_and_removed_without_losing_a_write")
REDIS = (
    *_MOVE,
    *_tests(
        "system/redis_cluster/test_redis_cluster.py",
        "live_replica_leaves_only_after_its_replacement_has_the_data",
        "nodes_with_keys_slots_or_peers_are_never_added",
        "redis_cluster_is_created_only_on_request_and_not_in_place_of_a_previous_one",
    ),
    *_tests(
        "system/redis_cluster/test_redis_cluster_repair.py",
        "slots_without_a_replica_are_given_up_only_if_accept_loss_names_them",
        "replica_that_synced_from_a_wiped_primary_is_not_promoted",
        "replica_takes_over_from_a_primary_that_lost_its_disk",
    ),
    *_tests(
        "system/redis_cluster/test_redis_cluster_migration.py",
        "drain_that_would_exceed_maxmemory_is_refused_before_a_slot_moves",
    ),
    *_tests(
        "faults/test_redis_cluster.py",
        "failed_empty_or_incomplete_discovery_removes_no_redis_member",
        "drain_is_resumed_by_another_controller_after_the_first_is_killed",
        "no_key_is_lost_if_the_target_node_dies_during_a_slot_migration",
    ),
    *_tests(
        "system/redis_cluster/test_redis_cluster_data.py", "key_with_different_data_on_both_primaries_keeps_both_copies"
    ),
    *_tests(
        "system/redis_cluster/test_redis_cluster_replicas.py",
        "replica_that_applies_nothing_is_not_in_sync_and_gets_no_failover",
    ),
)
VALKEY = (
    *_MOVE,
    *_tests(
        "system/redis_cluster/test_redis_cluster_migration.py",
        "open_slot_changes_its_owner_only_with_the_keys_of_all_databases",
    ),
)
ETCD = (
    *_tests(
        "system/etcd/test_etcd.py",
        "two_dead_members_of_five_are_removed_one_at_a_time",
        "leader_transfers_leadership_before_it_is_removed",
        "timed_out_removal_blocks_other_changes_until_its_outcome_is_known",
    ),
    *_tests(
        "system/etcd/test_etcd_forks.py",
        "only_holder_of_the_data_may_not_stop_while_clients_write",
        "fork_gets_no_members_until_the_operator_has_stopped_its_former_peer",
    ),
    *_tests("system/etcd/test_etcd_peer_urls.py", "learner_that_is_cut_off_is_reported_and_not_promoted"),
    *_tests("system/etcd/test_etcd_runs.py", "next_run_continues_after_a_run_is_killed_after_any_change"),
    *_tests("system/etcd/test_etcd_settings.py", "quorum_is_kept_without_the_strict_reconfiguration_check"),
    *_tests(
        "faults/test_etcd.py",
        "failing_or_empty_source_removes_no_member",
        "removal_is_refused_if_it_cannot_first_be_recorded_on_disk",
    ),
    *_tests(
        "system/rolling/test_rolling.py",
        "member_that_does_not_return_stops_the_rolling_restart_and_stays_in_maintenance",
        "two_concurrent_rolling_restarts_stop_only_one_member_at_a_time",
        "last_member_that_forces_a_new_cluster_fails_the_run",
    ),
    *_tests(
        "system/etcd/test_etcd_tolerance.py",
        "cluster_takes_writes_after_the_promised_failures_and_not_after_one_more[2-True-0]",
    ),
)
EJABBERD = _tests(
    "system/erlang/test_ejabberd.py",
    "dead_member_with_the_only_replica_of_a_table_is_kept",
    "no_node_joins_or_is_removed_during_a_partition",
)
MONGODB = _tests(
    "mongodb/test_mongodb.py",
    "set_grows_and_replaces_a_dead_member_and_then_its_primary",
    "nothing_changes_or_stops_unless_a_majority_can_take_writes",
    "nodes_with_other_data_are_refused_and_a_server_is_not_added_twice",
)
PATRONI = _tests("patroni/test_patroni.py", "primary_stays_unless_a_replica_can_replace_it")
GALERA = _tests("galera/test_galera.py", "heavy_node_stays_and_a_stopped_node_is_missed")

# --- The main job ---
SCHEDULES = (
    *_tests(
        "system/schedule/test_schedule_copies.py",
        "schedule_with_prune_live_removes_a_node_only_after_its_own_list_has_had_it",
    ),
    *_tests("system/schedule/test_schedule_project.py", "cron_job_runs_the_project_and_survives_a_failed_trial"),
    *_tests("system/schedule/test_schedule_kubernetes_pod.py", "cronjob_pod_heals_the_cluster"),
    *_tests("system/schedule/test_schedule_pauses.py", "ordinary_user_beside_the_cron_job_of_root"),
    *_tests("system/awx/test_awx_jobs.py", "failed_discovery_fails_the_inventory_update_and_removes_no_host"),
)
RUNS = (
    "system/runs/test_upgrade_in_place.py",
    *_tests("system/docs/test_docs_quickstart.py", "quick_start_prints_the_documented_output"),
    *_tests("system/docs/test_docs_diff.py", "page_starts_a_node_writes_a_backend_and_previews_a_run"),
    *_tests("system/plugins/test_changed_and_failed.py", "merged_island_and_pruned_node_notify_their_hosts"),
    *_tests("system/reports/test_printed_commands.py", "command_in_a_modules_finding_removes_the_member"),
    *_tests("system/runs/test_loop.py", "loop_handles_discovery_changes_and_failures_without_reconnecting"),
    *_tests("system/runs/test_loop_watch.py", "failed_list_request_after_a_watch_event_prunes_nothing"),
    *_tests("system/plugins/test_secrets.py", "playbook_and_inventory_do_not_leak_secrets"),
    *_tests("system/plugins/test_topology_name.py", "each_topology_keeps_its_name_and_pause[shop]"),
    *_tests("system/plugins/test_layers.py", "protect_from_any_place_survives_all_other_places"),
    *_tests("system/plugins/test_environment.py", "kubeconfig_of_a_play_never_heals_the_default_cluster"),
    *_tests("system/inventory/test_inventory_layout.py", "policy_that_is_indented_too_little_removes_no_member"),
    *_tests(
        "system/inventory/test_vars_from.py",
        "converge_uses_the_vault_value_and_shows_it_nowhere",
        "cloud_of_the_run_is_listed_once",
    ),
    *_tests("faults/test_controllers.py", "two_concurrent_controllers_do_not_disconnect_healthy_nodes"),
    *_tests(
        "system/runs/test_role.py",
        "roles_run_again_when_a_play_lists_them_twice",
        "cookie_in_place_of_its_file_reaches_no_output_page_state_or_hook",
    ),
    *_tests(
        "system/inventory/test_only_data.py",
        "server_has_its_own_variables_in_rolling_and_in_hooks",
        "playbook_for_awx_passes_the_syntax_check_and_a_real_import_fails_with_advice_that_works",
    ),
)
SOURCES = (
    "system/kubernetes/test_crashing_pods.py",
    "faults/test_dns.py",
    "faults/test_kubernetes.py",
    "faults/test_memory.py",
    *_tests("faults/test_live_sources.py", "failing_inventory_script_or_command_prunes_no_node"),
    *_tests(
        "system/strategies/test_inventory_strategy.py",
        "script_stderr_empty_file_and_templated_address_each_make_the_discovery_partial",
        "missing_source_fails_the_discovery",
        "values_of_an_encrypted_source_may_occur_in_paths_and_in_messages",
    ),
    *_tests("system/strategies/test_dns_samples.py", "run_merges_differing_dns_answers_and_prunes_nothing"),
    *_tests(
        "system/strategies/test_dns_cache.py",
        "member_that_left_a_cached_zone_is_pruned_as_promised_or_by_the_printed_command[0]",
    ),
    *_tests("system/strategies/test_extra_sources_mesh.py", "failing_source_stops_removals_but_no_join"),
)
ERLANG = (
    "system/erlang/test_node_states.py",
    *_tests(
        "system/erlang/test_converge_erlang.py",
        "several_live_nodes_are_pruned_at_once",
        "a_frozen_member_is_kept_as_long_as_discovery_lists_it",
    ),
    *_tests(
        "system/erlang/test_erlang_harm.py",
        "node_behind_a_firewall_is_refused_and_the_other_new_node_joins",
        "connect_that_costs_links_fails_the_run_and_is_held_until_it_is_cleared",
    ),
    *_tests("system/erlang/test_erlang_joins.py", "lone_nodes_open_all_their_links_in_one_step"),
    *_tests(
        "system/erlang/test_erlang_evidence.py",
        "runner_that_was_never_listed_stays_until_a_person_decides",
        "member_outlasts_a_short_omission_and_goes_after_five_minutes",
    ),
    *_tests("system/erlang/test_member_tables.py", "nodes_that_share_a_mnesia_table_are_not_disconnected"),
    *_tests(
        "faults/test_members.py",
        "members_unreachable_from_the_controller_keep_their_links",
        "unlisted_member_with_another_cookie_is_not_pruned",
        "node_that_joins_during_a_run_is_not_pruned",
    ),
)
KUBERNETES = (
    "system/kubernetes/test_kubernetes.py",
    *_tests(
        "state/test_api_state.py",
        "run_only_connects_a_mesh_while_the_api_is_down",
        "holder_that_has_slept_sends_nothing_until_other_runs_see_its_lease_again",
        "directory_of_version_1_is_copied_once",
        "object_of_format_1_opens_whole",
    ),
    "state/test_contract.py",
    *_tests("state/test_two_clusters.py", "second_cluster_changes_nothing_until_it_is_renamed"),
    *_tests("state/test_restores.py", "restored_object_keeps_its_pause"),
)
