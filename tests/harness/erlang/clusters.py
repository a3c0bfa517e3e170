# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Helpers that build topologies of real Erlang nodes, run the collection on them, and check the effect."""

import asyncio
import json
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.erlang import connector
from ansible_collections.selfheal.cluster.plugins.module_utils._loop import loop, timing
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import Topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.results import ModuleResult
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import converge, inspect_cluster
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from tests.harness.erlang.beam import BASENAME, COOKIE, Beam

MODES: dict[str, dict[str, Any]] = {
    "default": {},
    "no-partition-prevention": {"pop": False},
    "no-connect-all": {"connect_all": False},
}
"""The kernel configurations under test, as options of :class:`Beam`."""
NO_GUESTS = {"prune_live": True}
"""A policy that prunes a running node even if the list is written, or if no run has seen the node listed."""
AT_ONCE = {"absent_for": 0, "prune_live": True}
"""A policy without the delay and without guests, so that only the other safeguards can prevent a wrong prune."""
SLOW_TICKS = ("-kernel", "net_ticktime", "600")
"""The arguments with which a frozen node stays linked for a whole test, even on a busy machine."""


def topology(
    names: Sequence[str | dict[str, Any]],
    port: int | None,
    policy: dict[str, Any] | None = None,
    **options: Any,
) -> Topology:
    """Build a static topology named chat, with a confirmation interval of 0.

    :param options: the topology's other options; ``driver_config`` is added to the cookie and the port.
    """
    driver_config = {"cookie": COOKIE, "port": port, **options.pop("driver_config", {})}
    return parse_topology(
        {
            "topology": "chat",
            "strategy": "static",
            "config": {"nodes": list(names)},
            "driver_config": driver_config,
            "policy": {"scope": [f"{BASENAME}@*"], "confirmation_interval": 0, **(policy or {})},
            **options,
        }
    )


def with_warnings(returned: ModuleResult) -> dict[str, Any]:
    """Return a run's result values, with its warnings under the key ``warnings``."""
    return {**returned.values, "warnings": list(returned.warnings)}


def run_once(wanted: Topology, *, inspects: bool = False, memory: str = "false") -> dict[str, Any]:
    """Run a topology once and return the result. For a failed run it also has ``failed`` and ``msg``.

    :param memory: the state directory.
    """
    state = open_state(wanted, memory)
    try:
        return with_warnings(
            inspect_cluster(wanted, state=state) if inspects else converge(wanted, False, 5, state=state)
        )
    except RoundError as error:
        return {"failed": True, "msg": str(error), **with_warnings(ModuleResult(error.result, error.warnings))}


def generated_list(directory: Path, names: Sequence[str]) -> dict[str, Any]:
    """Return the options of a command that lists these nodes. Unlike a static list, it can remove a running member."""
    (directory / "nodes.json").write_text(json.dumps(list(names)))
    return {"strategy": "command", "config": {"argv": ["cat", str(directory / "nodes.json")]}}


def generated_topology(directory: Path, nodes: Sequence[Beam], **options: Any) -> Topology:
    """Build the topology with a generated list, and without a delay unless the policy sets one."""
    policy = {"absent_for": 0, **options.pop("policy", {})}
    return topology([], nodes[0].port, policy, **generated_list(directory, [one.name for one in nodes]), **options)


def heal_after_deleting(deleted: Sequence[Beam], nodes: Sequence[Beam], **options: Any) -> dict[str, Any]:
    """Run ``membership`` with a generated list, and a new state that has seen the ``deleted`` nodes listed too."""
    with TemporaryDirectory() as memory:
        run_once(generated_topology(Path(memory), [*nodes, *deleted], **options), inspects=True, memory=memory)
        return run_once(generated_topology(Path(memory), nodes, **options), memory=memory)


def heal(
    nodes: Sequence[Beam | str | dict[str, Any]], port: int | None = None, *, check: bool = False, **options: Any
) -> dict[str, Any]:
    """Run ``membership`` once with exactly these nodes as the desired nodes, and return the result."""
    names = [node.name if isinstance(node, Beam) else node for node in nodes]
    ports = [node.port for node in nodes if isinstance(node, Beam)]
    return with_warnings(converge(topology(names, port or ports[0], **options), check, 5))


@contextmanager
def looping(wanted):
    """Run a loop whose interval is longer than any test, and yield its events."""
    events, stops = [], []

    def record(event):
        task, running = asyncio.current_task(), asyncio.get_running_loop()
        stops.append(lambda: running.call_soon_threadsafe(task.cancel))
        events.append(event)

    with ThreadPoolExecutor() as pool:
        pool.submit(loop.run_loop, wanted, 5, False, timing.LoopTiming(600, 600, polls=True), record)
        try:
            yield events
        finally:
            stops[0]()


def lost_links(nodes: Sequence[Beam], but: Sequence[Beam] = ()) -> dict[str, list[str]]:
    """Return the peers that each node has lost, ignoring the nodes in ``but``."""
    expected = {node.name for node in but}
    downs = {node.name: [down for down in node.downs() if down not in expected] for node in nodes}
    return {name: found for name, found in downs.items() if found}


def keep_reconnecting(node: Beam, other: Beam) -> None:
    """Make ``node`` reconnect to ``other`` every 100 ms, as libcluster running on it would."""
    node.eval(
        f"spawn(fun() -> (fun Loop() -> net_kernel:connect_node('{other.name}'), timer:sleep(100), Loop() end)() end)"
    )


def clear_link_events(nodes: Sequence[Beam]) -> None:
    for node in nodes:
        node.forget()


def connect_from_own_address(nodes: Sequence[Beam]) -> None:
    """On loopback, all connections would otherwise come from 127.0.0.1."""
    for node in nodes:
        node.eval(
            f"application:set_env(kernel, inet_dist_connect_options, [{{ip, {{{node.address.replace('.', ',')}}}}}])"
        )


def join_by_one_link(monkeypatch: Any) -> None:
    """Make a lone node join as a group does, so that its other links wait for ``global``."""
    monkeypatch.setattr(connector, "find_links_of_joins", lambda *_arguments: [])
