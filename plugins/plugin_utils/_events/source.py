# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The event source ``membership``, which polls each topology's source and emits an event when its nodes change."""

import asyncio
import logging
import os
import uuid
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, Protocol

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ...module_utils._config.argument_errors import describe_argument_errors
from ...module_utils._config.topology import AUTO
from ...module_utils._config.values import parse_duration
from ...module_utils._io.tasks import run_until_first_error
from ...module_utils._io.threads import to_thread
from ...module_utils._loop.timing import MIN_ROUND_GAP, Backoff, LoopTiming, parse_loop_timing, wait_until_due
from ...module_utils._model.errors import ClusterError
from ...module_utils._model.nodes import COMPLETE, FAILED, PARTIAL, Discovery
from ...module_utils._model.options import Source
from .._inventory.source_options import (
    PluginError,
    check_discovery,
    masked_error,
    options_of_source,
    poll_source,
    strip_ansible_tags,
)
from .membership_changes import EMPTY_SOURCE_MESSAGE, MembershipDiff, SourceEvent
from .restarting_watch import watch_source_with_restarts
from .topologies import parse_topology_source, read_inventory_sources

SPEC: dict[str, dict[str, Any]] = {
    "interval": {"type": "str", "default": "30"},
    "inventory": {"type": "list", "elements": "str"},
    "pause": {"type": "str", "default": "5"},
    "repeat": {"type": "str", "default": "0"},
    "topologies": {"type": "dict"},
    "watch": {"type": "str", "default": AUTO},
}
_TOPOLOGY_ARGUMENTS = ["inventory", "topologies"]
_SECONDS_PER_DAY = 86400.0
_EMPTY = "empty"

log = logging.getLogger(__name__)


class Queue(Protocol):
    async def put(self, event: SourceEvent) -> None: ...


@dataclass(frozen=True)
class EventTiming:
    """The timing settings for one topology's events.

    ``pause``: the minimum seconds between two events.
    ``repeat``: the seconds without an event after which the known nodes are sent again; 0 turns this off.
    """

    loop: LoopTiming
    pause: float
    repeat: float


async def emit_events(queue: Queue, args: Mapping[str, Any]) -> None:
    """Put an event for each change of each topology into the queue, until cancelled.

    This function must never return: when one event source returns or raises, ansible-rulebook stops all sources and
    rules, with exit code 0 or 1 (measured on ansible-rulebook 1.3.2).

    :raises PluginError: an argument is invalid.
    """
    watchers = await to_thread(lambda: _create_watchers(queue, args))
    await run_until_first_error(watcher.run() for watcher in watchers)


def _create_watchers(queue: Queue, args: Mapping[str, Any]) -> list[TopologyWatcher]:
    options = _validate_arguments(args)
    sources = (
        read_inventory_sources(options["inventory"])
        if options["inventory"]
        else [parse_topology_source(name, one) for name, one in options["topologies"].items()]
    )
    return [TopologyWatcher(source, _parse_timing(source, options), queue) for source in sources]


def _validate_arguments(args: Mapping[str, Any]) -> dict[str, Any]:
    validator = ArgumentSpecValidator(
        SPEC, mutually_exclusive=[_TOPOLOGY_ARGUMENTS], required_one_of=[_TOPOLOGY_ARGUMENTS]
    )
    result = validator.validate(strip_ansible_tags(args))
    if result.error_messages:
        raise PluginError(describe_argument_errors(SPEC, args, result.error_messages))
    options: dict[str, Any] = result.validated_parameters
    for key in _TOPOLOGY_ARGUMENTS:
        if options[key] is not None and not options[key]:
            raise PluginError(f"{key}: is empty. Give at least one entry.")
    try:
        options.update({key: parse_duration(key, options[key], most=_SECONDS_PER_DAY) for key in ("pause", "repeat")})
    except ClusterError as error:
        raise PluginError(str(error)) from None
    options["inventory"] = [os.path.expanduser(os.path.expandvars(path.strip())) for path in options["inventory"] or ()]
    return options


def _parse_timing(source: Source, options: Mapping[str, Any]) -> EventTiming:
    try:
        loop = parse_loop_timing(source, {**options, "duration": 0.0}, may_poll=False)
    except ClusterError as error:
        raise PluginError(f"topology {source.topology!r}: {error}") from None
    return EventTiming(loop, options["pause"], options["repeat"])


class TopologyWatcher:
    """Emits the events of one topology. It survives any failure of its source, so other topologies are unaffected."""

    def __init__(self, source: Source, timing: EventTiming, queue: Queue) -> None:
        self._source = source
        self._timing = timing
        self._queue = queue
        self._diff = MembershipDiff(source.topology, all(one.authoritative for one in source.parts))
        self._changed = asyncio.Event()
        self._status: str | None = None
        self._series = str(uuid.uuid4())

    async def run(self) -> None:
        for warning in self._timing.loop.warnings:
            self._warn(warning)
        coroutines = [self._discover_repeatedly()]
        if self._timing.loop.watch:
            coroutines.append(
                watch_source_with_restarts(self._source, self._changed.set, self._warn, self._timing.loop.pause(None))
            )
        await run_until_first_error(coroutines)

    async def _discover_repeatedly(self) -> None:
        now = asyncio.get_running_loop().time
        last_event, retries = now(), Backoff()
        while True:
            began = now()
            # A change from here on may be missing from this discovery, so it has to trigger the next one.
            self._changed.clear()
            discovery = await self._poll_source()
            event = self._diff.record_discovery(discovery)
            self._log_discovery_problem(discovery)
            if event is None and self._timing.repeat and now() >= last_event + self._timing.repeat:
                event = self._diff.build_unchanged_event()
            if event is not None:
                await self._queue.put({**event, "series": self._series})
                last_event = now()
                await asyncio.sleep(self._timing.pause)
            due = began + retries.pause(discovery.status == COMPLETE, self._timing.loop.pause(discovery.ttl))
            if self._timing.repeat and not self._diff.is_failing:
                due = min(due, last_event + self._timing.repeat)
            await wait_until_due(self._changed, began + MIN_ROUND_GAP, due)

    async def _poll_source(self) -> Discovery:
        try:
            discovery = await to_thread(lambda: poll_source(self._source))
            return check_discovery(self._source, discovery, lambda: self._source.secrets)
        except PluginError as error:
            return Discovery.failed([str(error)], self._source.authoritative)

    def _log_discovery_problem(self, discovery: Discovery) -> None:
        """Log a discovery problem once when it starts, and once when it ends."""
        before, self._status = self._status, _EMPTY if self._diff.is_empty else discovery.status
        if self._status == before:
            return
        if self._status == FAILED:
            log.error("%s", "; ".join(discovery.reasons))
        elif self._status == PARTIAL:
            self._warn(f"the discovery is partial: {'; '.join(discovery.reasons)}")
        elif self._status == _EMPTY:
            self._warn(EMPTY_SOURCE_MESSAGE)
        elif before == _EMPTY:
            self._warn("the source lists nodes again")
        elif before is not None:
            self._warn("the discovery is complete again")

    def _warn(self, text: str) -> None:
        source = self._source
        log.warning("%s", masked_error(source.topology, text, options_of_source(source)))
