# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds variables that are meant for a topology and that nothing reads, since their names are misspelt.

Only names are looked at: a value may be a secret, or a template that is expensive to resolve.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterable, Mapping
from fnmatch import fnmatchcase
from functools import lru_cache
from typing import Any

from ansible.utils.display import Display

from ...module_utils._config.values import list_of
from ...module_utils._model.suggestions import SLIP, edits, nearest
from .cluster_file import TOPOLOGY_KEYS

OWN = "topology_own_variables"

TOPOLOGY = frozenset(
    {
        *(f"topology_{key}" for key in TOPOLOGY_KEYS),
        # Set by the inventory, or by the user for a host without an inventory of topologies.
        *("topology_directory", "topology_file", "topology_name", "topology_problem"),
    }
)

_AWX = (
    *("cache", "credentials", "forks", "galaxy_credentials", "host", "image", "image_credential", "image_pull"),
    *("inventories", "notify", "organization", "password", "playbook", "project_branch", "project_credential"),
    *("project_url", "slices", "survey", "token", "update_secrets", "update_timeout", "username", "validate_certs"),
)
_KUBERNETES = (
    *("ansible_cfg", "api_key", "ca_cert", "context", "failed_jobs", "host", "image", "kubeconfig", "namespace"),
    *("output", "pod_spec", "resources", "roles", "user", "validate_certs"),
)
_SCHEDULE = (
    *("ansible_playbook", "backend", "collections_path", "cron_log", "cron_mailto", "cron_user", "deadline", "hosts"),
    *("interval", "inventories", "loop", "loop_duration", "memory_claim", "memory_path", "name", "playbook"),
    *("secrets", "state", "systemd_settings", "systemd_start", "systemd_user", "watch"),
    *(f"awx_{word}" for word in _AWX),
    *(f"kubernetes_{word}" for word in _KUBERNETES),
)
WORDS: Mapping[str, frozenset[str]] = {
    "check": frozenset({"check_allow", "check_output"}),
    # Variables that task files and plays set for the role converge, or read from it.
    "converge": frozenset(
        f"converge_{word}"
        for word in ("action", "down", "event", "failure", "nodes", "result", "together", "unreachable", "views")
    ),
    "report": frozenset(
        f"report_{word}" for word in ("failures", "metrics", "mode", "page", "refresh", "results", "title")
    ),
    "schedule": frozenset(f"schedule_{word}" for word in _SCHEDULE),
}
"""The variables of each role that begin with its name, an ordinary word that other variables begin with too."""

_TOPOLOGY = "topology"
_PREFIX = f"{_TOPOLOGY}_"
_HUMP = re.compile(r"(?<=[a-z0-9])(?=[A-Z])")
_NESTED_KEYS = {key: TOPOLOGY_KEYS[key]["options"] for key in ("policy", "config", "driver_config", "facts")}
_DICTIONARIES = "|".join(key for key, option in TOPOLOGY_KEYS.items() if option["type"] == "dict")
_INSIDE = re.compile(rf"(?P<option>{_DICTIONARIES})(?P<joint>[._])(?P<key>.+)")
"""A key of an option, by a dotted path or in one word."""


def check_variables(subject: str, variables: Collection[str], own: Callable[[], Any] = list) -> str | None:
    """Check the variables of a topology's host, and call :func:`warn_of_typos`.

    A near miss of a topology's variable is an error: ignoring ``topology_polcy`` could cost a member. Any other
    ``topology_*`` belongs to the site.

    :param subject: what the message is about, such as ``topology 'chat'``.
    :param variables: the names of all variables of the host.
    :param own: returns the value of :data:`OWN`. It is only called if there is a suspicious variable.
    :returns: the error, with a line for each variable; None if there is none.
    """
    warn_of_typos(variables, own)
    found = _not_own({name: _problem_of_topology(name) for name in variables if name not in TOPOLOGY}, own)
    if not found:
        return None
    head = (
        f"{subject}: these variables are unknown, so they would be ignored; name your own in {OWN}, a list of patterns"
    )
    return "\n".join([head, *(f"{name}: {problem}" for name, problem in found.items())])


def warn_of_typos(variables: Iterable[str], own: Callable[[], Any] = list) -> list[str]:
    """Show a warning for each near miss of a variable in :data:`WORDS`, and return their names."""
    found = _not_own({name: _typo_of_role(name) for name in variables}, own)
    for name, meant in found.items():
        Display().warning(f"variable {name} is ignored: did you mean {meant}? If it is your own, name it in {OWN}")
    return list(found)


def _not_own(findings: Mapping[str, str | None], own: Callable[[], Any]) -> dict[str, str]:
    suspects = {name: finding for name, finding in findings.items() if finding}
    globs = _globs_of(own()) if suspects else []
    return {name: suspects[name] for name in sorted(suspects) if not any(fnmatchcase(name, glob) for glob in globs)}


def _typo_of_role(name: str) -> str | None:
    """Return the variable that was probably meant. Only the part after the role's name is compared."""
    word, _underscore, part = name.partition("_")
    if word not in WORDS or not part or name in WORDS[word]:
        return None
    known = [one.partition("_")[2] for one in WORDS[word]]
    if word == "converge":
        # Tasks register variables of their own, such as the plural of one of ours.
        known = [one for one in known if one != f"{part}s" and f"{one}s" != part]
    meant = _near_miss(part, known)
    return f"{word}_{meant}" if meant else None


def _near_miss(part: str, known: Iterable[str], slips_left: int = SLIP) -> str | None:
    """Return the known word of which ``part`` is a typo.

    In a short word, one replaced letter often makes another ordinary word, such as ``code`` from ``mode``.
    """
    most = max(1, min(SLIP, len(part) // 3))
    if most == 1:
        known = (one for one in known if len(one) != len(part) or sorted(one) == sorted(part))
    return nearest(part, known, min(most, slips_left))


@lru_cache(maxsize=1024)
def _problem_of_topology(name: str) -> str | None:
    """Return what is wrong with a variable that a topology does not have; None if it is not meant to be one."""
    word = _first_word(name)
    slips = _slips_in(word)
    rest = _HUMP.sub("_", name[len(word) :]).replace("-", "_").lower().lstrip("._") if slips <= SLIP else ""
    if not rest:
        return None
    inside = _INSIDE.fullmatch(rest)
    if inside and inside["joint"] == ".":
        return _wrong_level(inside["option"], inside["key"])
    options = (*TOPOLOGY_KEYS, "directory", "name")
    if meant := _near_miss(re.sub("ies$", "y", rest), options, SLIP - slips):
        return f"is not a variable of a topology; did you mean {_PREFIX}{meant}?"
    if slips:
        return None
    for option, keys in _NESTED_KEYS.items():
        key = rest.removeprefix(f"{option}_")
        # An ignored key of the policy can cost a member, so its near misses count too.
        if meant := _near_miss(key, keys, SLIP if option == "policy" or key != rest else 0):
            return _wrong_level(option, meant)
    return None


def _wrong_level(option: str, key: str) -> str:
    return (
        f"is not a variable of a topology, since {_PREFIX}{option} can only be given as a whole; did you mean the key "
        f"{key} in the topology's file, or in {_PREFIX}{option} with all its other keys?"
    )


def _first_word(name: str) -> str:
    """The part before the first separator, or ``topology`` if the name begins with it, even without a separator."""
    lower = name.lower()
    return _TOPOLOGY if lower.startswith(_TOPOLOGY) else lower.replace("-", "_").replace(".", "_").partition("_")[0]


@lru_cache(maxsize=256)
def _slips_in(word: str) -> int:
    """Count the edits to ``topology``. The result is cached, since many names share a first word."""
    return edits(word, _TOPOLOGY)


def _globs_of(value: Any) -> list[str]:
    """
    :param value: a list, or a text with commas from the command line.
    """
    return list_of(map(str, value if isinstance(value, (list, tuple)) else [value or ""]))
