# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describes a topology for a schedule's record, from its cluster file and the trial. Every user can read the record."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Any

from ...module_utils._config.sources import SOURCE_KEYS
from ...module_utils._config.topology import parse_topology_for_state
from ...module_utils._config.values import parse_time
from ...module_utils._model.errors import ClusterError, OptionError
from ...module_utils._model.options import Topology
from ...module_utils._state.identity.definitions import hash_written_source, read_definition
from ...module_utils._state.identity.schedules import ScheduleRecord
from ...module_utils._state.places.known_schedules import describe_place, describe_topology
from ...module_utils._strategies import registry as strategies

_ACCESS_OPTIONS = ("host", "context")


def describe_schedule(
    name: str,
    place: str,
    files: Sequence[str],
    written: Mapping[str, Any],
    tried: Mapping[str, Mapping[str, Any]] = frozendict(),
) -> ScheduleRecord:
    """Return a schedule's record, given the options of each topology (``written``) instead of its cluster files."""
    clusters = {
        str(key): describe_scheduled_cluster(
            str(key), None, one if isinstance(one, Mapping) else {}, tried.get(key, {})
        )
        for key, one in written.items()
    }
    return ScheduleRecord(name, place, sorted(clusters), list(files), clusters)


def describe_scheduled_cluster(
    name: str, file: str | None, written: Mapping[str, Any], tried: Mapping[str, Any]
) -> dict[str, Any]:
    """Return the known fields of a ``ScheduledCluster``.

    :param written: the topology's options as the file has them, if it can be read.
    :param tried: the fields that the trial has reported, if there was one.
    """
    topology = _parse_written(name, written)
    found: dict[str, Any] = {}
    if definition := read_definition(file, name):
        found |= {"definition": hash_written_source(definition.path, name), "written": definition.digest}
    if topology:
        is_static = all(one.strategy == "static" for one in topology.source.parts)
        with suppress(ClusterError):
            found |= describe_topology(topology, strategies.discover(topology.source) if is_static else None)
            if not _is_unresolved([memory := written.get("memory")]):
                found |= describe_place(topology, None if memory is None else str(memory))
    # The inventory's variables can replace what the file has.
    found["is_template"] = not topology or tried.get("sources", found.get("sources")) != found.get("sources")
    with suppress(OptionError):
        found["paused_until"] = parse_time("paused_until", str(written.get("paused_until")))
    found |= tried
    config = written.get("config")
    if (
        _is_unresolved(config.get(key) for key in _ACCESS_OPTIONS)
        if isinstance(config, Mapping)
        else _is_unresolved([config])
    ):
        found["sources"] = ""  # a pod and a laptop may reach one cluster in different ways
    return found


def _is_unresolved(values: Any) -> bool:
    """Return True if any of the values has a template, or is encrypted."""
    return any(mark in repr(one) for one in values for mark in ("{{", "{%", "!vault", "!unsafe"))


def _parse_written(name: str, written: Mapping[str, Any]) -> Topology | None:
    """Return the topology's sources, driver and scope, or None if the file alone does not determine them."""
    options = {key: written[key] for key in (*SOURCE_KEYS, "driver") if key in written}
    strategy, config, policy = (written.get(key) for key in ("strategy", "config", "policy"))
    if strategy not in tuple(strategies.NAMES):
        return None
    if isinstance(config, Mapping) and strategy != "static":  # a password or a timeout does not select the nodes
        selecting = strategies.get_declared_options(str(strategy)).source
        options["config"] = {key: one for key, one in config.items() if key in selecting or not _is_unresolved([one])}
    if _is_unresolved(options.values()):
        return None
    if isinstance(policy, Mapping) and "scope" in policy and not _is_unresolved([policy["scope"]]):
        options["policy"] = {"scope": policy["scope"]}
    try:
        return parse_topology_for_state({**options, "topology": name})
    except ClusterError, LookupError, TypeError, AttributeError:  # Ansible has not checked the types
        return None
