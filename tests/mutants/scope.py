# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The source files that are mutated, and the unit tests that must notice their mutants."""

from pathlib import Path

SOURCES = Path("plugins/module_utils")
_TESTS = Path("tests/unit/plugins/module_utils")

_VOTING = ("_rules/test_voting.py", "_rules/test_base.py")
_LINKS = (
    "_rules/test_base.py",
    "_rules/test_links.py",
    "_rules/test_custom_connect.py",
    "_planner/test_connect.py",
    "_planner/test_join.py",
    "_planner/test_returned_and_silent.py",
)
_RUNS = (
    "_loop/test_*.py",
    *(
        f"_reconcile/test_{name}.py"
        for name in ("fail_on", "harm", "named_removals", "obstacles", "reconciler", "round*", "runs", "source_reader")
    ),
)
_ROLLING = ("../plugin_utils/test_rolling_*.py",)
_PAUSES = (
    *(f"_state/safeguards/test_{name}.py" for name in ("pause_*", "namesakes", "lock_and_pause")),
    "../plugin_utils/test_schedule_pauses.py",
)
_REDIS = tuple(f"_drivers/test_redis_cluster{name}.py" for name in ("", "_rules", "_p*", "_step_checks"))
_COPIES = tuple(f"_state/copies/test_{name}.py" for name in ("copy_facts", "project_copies", "rule_for_copies"))
_STATE_RULES = (
    "_state/transitions/test_*.py",
    "_state/safeguards/test_*absence*.py",
    "_state/safeguards/test_evictions.py",
    *_COPIES[:2],
)
_PATTERNS = {
    "_config/unused_options.py": ("_config/test_unused_options.py",),
    "_planner/*.py": ("_planner/test_*.py",),
    "_model/list_entries.py": _COPIES,
    "_rules/base.py": (*_LINKS, *_VOTING, "_rules/test_rabbitmq_rules.py"),
    "_rules/declared.py": ("_rules/test_base.py",),
    "_rules/doubts.py": ("_rules/test_doubts.py", "_planner/test_stopping.py"),
    "_rules/stopping.py": ("_planner/test_stopping.py",),
    "_rules/links/*.py": _LINKS,
    "_rules/tables/*.py": _VOTING,
    "_drivers/tables/stop_risks.py": ("_drivers/test_stop_risks.py", "_drivers/test_redis_cluster_proofs.py"),
    "_drivers/erlang/logins.py": ("_drivers/test_erlang_logins.py",),
    "_drivers/etcd/divergence.py": ("_drivers/test_etcd_divergence.py", "_drivers/test_etcd_table.py"),
    "_drivers/etcd/risks.py": ("_drivers/test_etcd_settings.py",),
    "_drivers/etcd/rules.py": (*_VOTING, "_drivers/test_etcd_table.py"),
    "_drivers/external/programs/galera.py": ("_drivers/test_shipped_programs.py",),
    "_drivers/external/programs/mongodb.py": ("_drivers/test_mongodb_program.py",),
    "_drivers/external/rules.py": ("_rules/test_external_rules.py",),
    "_drivers/rabbitmq/settings.py": ("_drivers/test_rabbitmq*.py",),
    "_drivers/rabbitmq/rules.py": ("_rules/test_rabbitmq_rules.py", "_drivers/test_rabbitmq.py"),
    "_drivers/redis_cluster/rules.py": _REDIS,
    "_drivers/redis_cluster/proofs.py": _REDIS,
    "_drivers/redis_cluster/misdirected.py": _REDIS,
    "_drivers/tables/table_driver.py": ("_drivers/test_table_driver*.py",),
    "_maintenance/*.py": ("_maintenance/test_*.py",),
    "_loop/*.py": _RUNS,
    "_reconcile/*.py": _RUNS,
    "_reconcile/apply/[!_]*.py": _RUNS,
    "_reconcile/kinds/[!_]*.py": ("_reconcile/test_executor.py", *_RUNS),
    "_reconcile/apply/executor.py": ("_reconcile/test_executor.py", *_RUNS),
    "_reconcile/facts.py": ("_reconcile/test_executor.py", *_RUNS),
    "_reconcile/apply/locking.py": ("_reconcile/test_round_lock.py",),
    "_reconcile/machines.py": ("_maintenance/test_selection.py",),
    "_state/recorder.py": ("_state/test_recorder.py", *_STATE_RULES),
    "_state/transitions/[!_]*.py": _STATE_RULES,
    "_state/copies/project_copies.py": _COPIES,
    "_state/safeguards/aliases.py": ("_planner/test_protection.py",),
    "_state/safeguards/evictions.py": ("_state/safeguards/test_evictions.py",),
    "_state/safeguards/holds.py": ("_state/safeguards/test_holds.py",),
    "_state/config_maps/lease.py": ("_state/storage/test_lease.py",),
    "_state/directories/lock.py": ("_state/safeguards/test_lock_and_pause.py",),
    "_state/safeguards/pause.py": _PAUSES,
    "_state/safeguards/other_pauses.py": _PAUSES,
    "_state/safeguards/pause_change.py": _PAUSES,
    "_state/safeguards/unaware_schedules.py": ("_state/safeguards/test_pause_and_schedules.py",),
    "_state/places/known_schedules.py": _PAUSES,
    "_state/identity/namesakes.py": _PAUSES,
    "_state/config_maps/ownership.py": ("_state/safeguards/test_config_map_users.py",),
    "_state/identity/sameness.py": ("_state/storage/test_sameness.py", "_state/safeguards/test_config_map_users.py"),
    "_strategies/common/dns_node_hosts.py": ("_strategies/test_dns_node_hosts*.py",),
    "_strategies/common/union.py": ("_planner/test_several_sources.py",),
    "../plugin_utils/_rolling/late_stops.py": _ROLLING,
    "../plugin_utils/_rolling/delegation.py": _ROLLING,
}
"""If several patterns match a file, the last one counts."""
ONLY_FUNCTIONS = {
    SOURCES / source: names.split()
    for source, names in {
        "_drivers/etcd/risks.py": "SettingsRisks.stop_risks",
        "_drivers/external/programs/galera.py": "describe_restart",
        "_drivers/external/programs/mongodb.py": "read was_never_used ask_to_accept check_host is_name_of measure_fit "
        "settings_for describe_unknown_keys describe_changed_settings count_tolerated_failures",
    }.items()
}
"""The files of which only some functions are mutated. Tests on real servers cover the other functions."""


def tests_by_source() -> dict[Path, list[Path]]:
    """Return the test files of each source file, as paths from the root of the checkout."""
    scope = {
        source: [test for pattern in tests for test in _find(_TESTS, pattern)]
        for sources, tests in _PATTERNS.items()
        for source in _find(SOURCES, sources)
    }
    for rules in {*_find(SOURCES, "_rules/**/[!_]*.py"), *_find(SOURCES, "_drivers/*/rules.py")} - scope.keys():
        raise SystemExit(f"{rules} has no tests in tests/mutants/scope.py.")
    return scope


def _find(directory: Path, pattern: str) -> list[Path]:
    found = sorted(directory.glob(pattern))
    if not found:
        raise SystemExit(f"No file matches {directory / pattern}. Update tests/mutants/scope.py.")
    return found
