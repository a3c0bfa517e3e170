# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validates the options of a topology that uses the user's Ansible task files instead of a driver."""

from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.utils.display import Display

from ...module_utils._config.argument_spec import DEFAULT_DRIVER
from ...module_utils._config.policy_options import POLICY_SPEC, parse_policy_of_run
from ...module_utils._config.topology import check_driver_supports_options, parse_paused_until, parse_watch_option
from ...module_utils._config.unused_options import find_unused_in_policy, refuse_unused
from ...module_utils._drivers.tasks import OPTIONS
from ...module_utils._io.run_context import RunContext
from ...module_utils._model.errors import ClusterError
from ...module_utils._model.options import Topology
from ...module_utils._results.findings import warnings_beside_report
from ...module_utils._rules.declared import UserDeclaredClusterBehaviour, rules_from_facts_option
from ...module_utils._strategies.registry import get_declared_options
from .._inventory.cluster_file import FACTS_SPEC
from .._inventory.source_options import PluginError, strip_ansible_tags, validate_options, validate_source
from .steps import next_step

OPTIONS_OF_TOPOLOGY = (
    *("cluster_file", "config", "driver_override", "extra_sources", "facts", "fail_on", "full", "max_rounds", "memory"),
    *("paused_until", "policy", "policy_override", "strategy", "watch"),
)
OPTIONS_OF_CHANGES = ("clear_holds", "hook_id", "queue_events", "remove")
"""The further options of a run that does not only read."""
_OPTIONS_SPEC: dict[str, dict[str, Any]] = {
    "check_mode": {"type": "bool", "default": False},
    "clear_holds": {"type": "bool", "default": False},
    "cluster_file": {"type": "str"},
    "facts": {"type": "dict", "default": {}, "apply_defaults": True, "options": FACTS_SPEC},
    "fail_on": {"type": "list", "elements": "str", "default": []},
    "full": {"type": "bool", "default": False},
    "hook_id": {"type": "str", "default": ""},
    "inspect": {"type": "bool", "default": False},
    "learned": {"type": "list", "default": []},
    "max_rounds": {"type": "int", "default": 5},
    "memory": {"type": "str"},
    "paused_until": {"type": "str"},
    "policy": {"type": "dict", "default": {}, "apply_defaults": True, "options": POLICY_SPEC},
    "policy_override": {"type": "dict"},
    "queue_events": {"type": "bool"},
    "remove": {"type": "list", "elements": "str"},
    "watch": {"type": "str"},
}


def next_step_from_options(
    context: RunContext, log: Any, strategy: Any, config: Any = None, topology: str = "default", **options: Any
) -> dict[str, Any]:
    """Validate the options of a topology that uses task files, and return the step that the role must run next.

    :raises AnsibleActionFail: an option is invalid, or the log of completed steps does not match the replayed run.
    """
    try:
        source = validate_source(topology, {"strategy": strategy, "config": config or {}})
        check_driver_supports_options("task files", OPTIONS, {"extra_sources": options.pop("extra_sources", None)})
        validated = validate_options(topology, _OPTIONS_SPEC, options)
        rules = rules_from_facts_option(UserDeclaredClusterBehaviour(**validated.pop("facts")))
        check_driver_supports_options("task files", OPTIONS, validated)
        refuse_unused(find_unused_in_policy(validated["policy"], "task files", OPTIONS))
        policy = parse_policy_of_run(
            {key: validated.pop(key) for key in ("policy", "policy_override", "remove")},
            source.config,
            not get_declared_options(source.strategy).may_be_written,
        )
        unused: tuple[str, ...] = ()
        if parse_watch_option(validated.pop("watch") or False):
            unused += (
                "watch: has no effect with task files, because they cannot run in a continuous reconciliation loop. "
                "Set watch to auto.",
            )
        # Use the default driver, so that membership_pause finds the same state directory for this topology.
        wanted = Topology(
            source,
            DEFAULT_DRIVER,
            {},
            policy,
            paused_until=parse_paused_until(validated.pop("paused_until")),
            warnings=unused,
        )
        step, warnings = next_step(strip_ansible_tags(log), wanted, rules, context, **validated)
    except ClusterError as error:
        problem = f"topology {topology!r}: {error}"
    except (PluginError, ValueError) as error:
        problem = str(error)
    else:
        for warning in (
            warnings_beside_report(topology, step.get("result", {}), warnings) if context.is_reported else warnings
        ):
            Display().warning(warning)
        return dict(step)
    raise AnsibleActionFail(problem)
