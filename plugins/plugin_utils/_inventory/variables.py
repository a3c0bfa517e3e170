# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detects misspelt topology and role variables, which would otherwise be silently ignored.

Only names are checked. A value may be a secret, or a template that is expensive to resolve.
"""

import re
from collections.abc import Callable, Collection, Iterable, Mapping
from fnmatch import fnmatchcase
from functools import cache
from typing import Any

from ansible.utils.display import Display

from ...module_utils._config.values import split_list_items
from ...module_utils._model.suggestions import correct_typo
from .cluster_file import TOPOLOGY_KEYS, VARS_FROM

OWN_VARIABLES_OPTION = "topology_own_variables"

TOPOLOGY = frozenset(
    {
        *(f"topology_{key}" for key in TOPOLOGY_KEYS if key != VARS_FROM),
        # Set by the inventory, or by the user for a host without an inventory of topologies.
        *("topology_directory", "topology_file", "topology_name", "topology_problem"),
        "topology_wait_timeout",  # for one play, because a schedule must not wait
    }
)

_AWX_OPTIONS = (
    *("cache", "credentials", "forks", "galaxy_credentials", "host", "image", "image_credential", "image_pull"),
    *(
        "inventories",
        "notify",
        "operations",
        "organization",
        "password",
        "playbook",
        "project_branch",
        "project_credential",
    ),
    *("project_url", "slices", "survey", "token", "update_secrets", "update_timeout", "username", "validate_certs"),
    *("approver_teams", "approvers", "project_dir", "rolling_become", "state_host", "state_namespace"),
    *("alert_credential", "instance_group", "joins_only", "rolling_credentials"),
)
_KUBERNETES_OPTIONS = (
    *("ansible_cfg", "api_key", "ca_cert", "context", "failed_jobs", "host", "image", "kubeconfig", "namespace"),
    *("events", "metrics_port", "output", "pod_spec", "resources", "roles", "sources_in_secret", "user"),
    *("alerts", "kustomize", "monitoring_labels", "pod_monitor", "readiness", "replicas", "secret_refs", "wide_roles"),
    "validate_certs",
)
_SCHEDULE_OPTIONS = (
    *("ansible_playbook", "backend", "collections_path", "cron_log", "cron_mailto", "cron_user", "deadline", "hosts"),
    *("interval", "inventories", "loop", "loop_duration", "memory_claim", "memory_path", "name", "playbook"),
    *("secrets", "state", "systemd_settings", "systemd_start", "systemd_user", "watch"),
    *("fail_on_state", "files", "test_event", "trial"),
    *(f"awx_{word}" for word in _AWX_OPTIONS),
    *(f"kubernetes_{word}" for word in _KUBERNETES_OPTIONS),
)
ROLE_VARIABLES: Mapping[str, frozenset[str]] = {
    "check": frozenset({"check_allow", "check_output", "check_schedule"}),
    # Variables that task files and plays set for the role converge, or read from it.
    "converge": frozenset(
        f"converge_{word}"
        for word in (
            *("action", "default_memory", "down", "event", "failure", "nodes", "policy_override", "remove", "result"),
            *("also_fail_on", "clear_holds", "driver_override", "together", "unreachable", "views"),
        )
    ),
    "report": frozenset(
        f"report_{word}" for word in ("failures", "metrics", "mode", "page", "refresh", "results", "title")
    ),
    "rolling": frozenset(
        f"rolling_{word}"
        for word in (
            "expect_restart",
            "expires_after",
            "force",
            "hosts",
            "leader_first",
            "node",
            "skip",
            "take_over",
            "tasks",
            "unit",
            "wait_timeout",
            "will_return",
        )
    ),
    "schedule": frozenset(f"schedule_{word}" for word in _SCHEDULE_OPTIONS),
}
"""The known variables of each role or playbook, keyed by prefix. The user's own variables may share these prefixes."""

_PREFIX = "topology_"
_OTHER_WORDS = ("drives", "internal", "project")
"""Common words that differ from an option or a policy key in one letter."""
_CAMEL_CASE = re.compile(r"(?<=[a-z0-9])(?=[A-Z])")
_DICTIONARIES = "|".join(key for key, option in TOPOLOGY_KEYS.items() if option["type"] == "dict")
_NESTED_KEY = re.compile(rf"(?P<option>{_DICTIONARIES})(?P<joint>[._])(?P<key>.+)")
"""Matches a nested key that is written as part of a variable name, such as ``policy.prune`` or ``policy_prune``."""


def check_variables(subject: str, variables: Collection[str], own: Callable[[], Any] = list) -> str | None:
    """Check the variable names of a topology's host for typos, and call :func:`warn_of_typos`.

    A name that closely resembles a topology variable is an error, because ignoring ``topology_polcy`` could remove a
    member. Any other ``topology_*`` variable is assumed to be the user's own.

    :param subject: the start of the message, such as ``topology 'chat'``.
    :param variables: the names of all variables of the host.
    :param own: a function that returns ``topology_own_variables``, the user's list of names to accept. It is called
        only if a variable looks misspelt.
    :returns: the error message, with one line per variable, or None.
    """
    warn_of_typos(variables, own)
    errors = exclude_user_variables(
        {name: _topology_variable_error(name) for name in variables if name not in TOPOLOGY}, own
    )
    if not errors:
        return None
    head = (
        f"{subject}: these variables are unknown and would be ignored."
        f" If the names are intentional, add them to {OWN_VARIABLES_OPTION}."
    )
    return "\n".join([head, *(f"{name}: {problem}" for name, problem in errors.items())])


def warn_of_typos(variables: Iterable[str], own: Callable[[], Any] = list) -> list[str]:
    """Warn about each variable that looks like a misspelt role variable, and return their names."""
    return warn_of_ignored({name: describe_role_typo(name) for name in variables}, own)


def warn_of_ignored(causes: Mapping[str, str | None], own: Callable[[], Any]) -> list[str]:
    """Warn about each variable that has a cause and is not the user's own, and return their names."""
    ignored = exclude_user_variables(causes, own)
    for name, cause in ignored.items():
        Display().warning(
            f"variable {name} is ignored: {cause} If the name is intentional, add it to {OWN_VARIABLES_OPTION}"
        )
    return list(ignored)


def exclude_user_variables(findings: Mapping[str, str | None], own: Callable[[], Any]) -> dict[str, str]:
    suspects = {name: finding for name, finding in findings.items() if finding}
    globs = _parse_patterns(own()) if suspects else []
    return {name: suspects[name] for name in sorted(suspects) if not any(fnmatchcase(name, glob) for glob in globs)}


def describe_role_typo(name: str) -> str | None:
    """Suggest the role variable that ``name`` is probably a typo of, if any. The role prefix must match exactly."""
    word, _underscore, part = name.partition("_")
    if word not in ROLE_VARIABLES or not part or name in ROLE_VARIABLES[word]:
        return None
    known = [one.partition("_")[2] for one in ROLE_VARIABLES[word]]
    if word == "converge":
        # Users' tasks register their own variables, whose names may be the plural of one of ours.
        known = [one for one in known if one != f"{part}s" and f"{one}s" != part]
    suggestion = correct_typo(part, known)
    return f"did you mean {word}_{suggestion}?" if suggestion else None


@cache
def _topology_variable_error(name: str) -> str | None:
    """Return the error for a name that looks like a misspelt topology variable, or None."""
    words = _CAMEL_CASE.sub("_", name).replace("-", "_").lower()
    if len(set(_PREFIX).difference(words[: len(_PREFIX) + 1])) > 2:  # most names, for which difflib is too slow
        return None
    # The prefix and its separator may have one typing error, which can move the start of the rest.
    ends = [len(_PREFIX)] if words.startswith(_PREFIX) else [len(_PREFIX) + shift for shift in (0, -1, 1)]
    rests = (words[end:].lstrip("._") for end in ends if correct_typo(words[:end], [_PREFIX]))
    return next(filter(None, (_describe_option_typo(one) for one in rests if one not in _OTHER_WORDS)), None)


def _describe_option_typo(rest: str) -> str | None:
    """Return the error for a variable that has this text after the prefix ``topology_``, or None."""
    inside = _NESTED_KEY.fullmatch(rest)
    if inside and inside["joint"] == ".":
        return _nested_key_error(inside["option"], inside["key"])
    if suggestion := correct_typo(
        re.sub("ies$|(?<=polic)es$", "y", rest), (*TOPOLOGY_KEYS, "directory", "name", "wait_timeout")
    ):
        if suggestion == VARS_FROM:
            return f"is not a topology variable. Set the key {VARS_FROM} in the cluster file."
        return f"is not a topology variable; did you mean {_PREFIX}{suggestion}?"
    # An ignored policy key could cause a member to be removed, so it counts even without the name of its dictionary.
    option, key = (inside["option"], inside["key"]) if inside else ("policy", rest)
    suggestion = correct_typo(key.replace("protected", "protect"), TOPOLOGY_KEYS[option].get("options", ()))
    return _nested_key_error(option, suggestion) if suggestion else None


def _nested_key_error(option: str, key: str) -> str:
    if option == "policy":
        return (
            f"is not a topology variable. Set the key {key} in the inventory file's policy, or for one run in the "
            "dictionary converge_policy_override."
        )
    return (
        f"is not a topology variable, because {_PREFIX}{option} can only be set as a whole. Set the key {key} in the "
        f"inventory file, or in {_PREFIX}{option} together with all its other keys."
    )


def _parse_patterns(value: Any) -> list[str]:
    """Return the patterns in a list, or in a comma-separated string from the command line."""
    return split_list_items(map(str, value if isinstance(value, (list, tuple)) else [value or ""]))
