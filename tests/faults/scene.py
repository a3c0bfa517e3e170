# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the collection against real Erlang nodes during a fault, and counts the healthy links that they lose."""

import re
from collections.abc import Callable, Generator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.results import ModuleResult
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.reconciler import Reconciler
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import run_reconciler
from ansible_collections.selfheal.cluster.plugins.module_utils._results.module_results import (
    membership_result,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import RunRecord
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from tests.harness.erlang.beam import BASENAME, COOKIE, Beam, beams, join, wait_whole
from tests.harness.erlang.clusters import AT_ONCE, NO_GUESTS, clear_link_events, lost_links, run_once
from tests.harness.sources.inventory import printing, write_script

RUNS_PER_FAULT = 3
"""The number of runs for which each fault lasts."""


@dataclass
class Row:
    """One row of the fault table.

    ``before``: the directed links among the healthy nodes. ``dropped``: how often one healthy node recorded another as
    down. ``gone``: the number of pruned nodes. ``statuses``: the distinct statuses of the discoveries.
    """

    group: str
    fault: str
    before: int
    dropped: int
    gone: int
    statuses: list[str]
    message: str

    def __str__(self) -> str:
        """Format the row as a line of ``expected.csv``."""
        cells = [self.group, self.fault, self.before, self.dropped, ", ".join(self.statuses), self.gone]
        return ", ".join(f'"{cell}"' if "," in str(cell) else str(cell) for cell in cells)


@dataclass
class FaultSetup:
    """A set of running nodes with the options of their ``topology``. ``memory`` is the state directory of the runs."""

    nodes: list[Beam]
    topology: dict[str, Any]
    rows: list[Row]
    group: str
    results: list[dict[str, Any]] = field(default_factory=list)
    memory: str = "false"

    def run(self, inspects: bool = False, **options: Any) -> dict[str, Any]:
        """Run ``membership`` once and return its result. If the run fails, ``msg`` has the reason.

        :param inspects: run ``membership_info`` instead.
        """
        result = run_once(parse_topology({**self.topology, **options}), inspects=inspects, memory=self.memory)
        self.results.append(result)
        return result

    @contextmanager
    def fault(
        self, name: str, *, broken: Sequence[Beam] = (), rounds: int = RUNS_PER_FAULT, **options: Any
    ) -> Generator[FaultSetup]:
        """Inject a fault in the body of the ``with``, then make ``rounds`` runs and add a row to the table.

        :param broken: the nodes that the fault affects directly, or that should be pruned.
        """
        healthy = [node for node in self.nodes if node not in broken]
        healthy_names = {node.name for node in healthy}
        before = sum(len(node.peers() & healthy_names) for node in healthy)
        clear_link_events(healthy)
        self.results.clear()
        yield self
        for _round in range(rounds):
            self.run(**options)
        self.report(name, healthy, broken, before)

    def report(self, name: str, healthy: Sequence[Beam], broken: Sequence[Beam], before: int) -> None:
        """Add a row to the table, and assert that no healthy node lost a healthy peer."""
        dropped = lost_links(healthy, but=broken)
        row = Row(
            self.group,
            name,
            before,
            sum(len(downs) for downs in dropped.values()),
            len({action["node"] for result in self.results for action in result["pruned"]}),
            list(dict.fromkeys(result["status"] for result in self.results)) or ["none"],
            last_message(self.results),
        )
        self.rows.append(row)
        assert row.dropped == 0, dropped

    def assert_heals(self, nodes: Sequence[Beam] | None = None) -> None:
        """Assert that one run makes the mesh whole, and that the next run changes nothing."""
        self.run()
        wait_whole(nodes or self.nodes)
        result = self.run()
        assert (result["changed"], result["converged"]) == (False, True), result

    def assert_failed(self, pattern: str) -> None:
        """Assert that each discovery failed with a reason that matches the pattern."""
        assert {result["status"] for result in self.results} == {"failed"}
        for result in self.results:
            assert any(re.search(pattern, reason) for reason in result["reasons"]), result["reasons"]


def run_after_healthy_poll(options_: dict[str, Any], memory: str, inject: Callable[[], object]) -> list[dict[str, Any]]:
    """Run once, inject a fault into the source, and return the results of further runs in the same loop.

    A new run has no address from a failed or empty source, so it could remove nothing even without a guard. A loop
    still knows the members.
    """
    topology = parse_topology(options_)
    results: list[dict[str, Any]] = []

    async def rounds(reconciler: Reconciler) -> None:
        await reconciler.inspect()
        assert reconciler.record.observation.peer_lists
        inject()
        for _round in range(RUNS_PER_FAULT):
            record = reconciler.record = RunRecord(topology.name, False)
            with suppress(RoundAborted):
                await reconciler.converge(False, 5)
            results.append({**membership_result(record), "warnings": record.warnings})

    run_reconciler(
        topology, RunRecord(topology.name, False), rounds, lambda: ModuleResult({}), open_state(topology, memory)
    )
    return results


def run_with_broken_source(static: dict[str, Any], home: Path, fails: bool) -> list[dict[str, Any]]:
    """List the nodes of a static topology with a command, break the command, and check that the runs refuse.

    :param fails: whether the command omits the last node and exits with 1. Otherwise it lists no nodes.
    """
    nodes = static["config"]["nodes"]
    home.mkdir()
    script = write_script(home / "nodes.sh", printing(nodes))
    code = f"{printing(nodes[:-1])}; exit 1" if fails else printing([])
    topology = {**static, "strategy": "command", "config": {"argv": [str(script)]}}
    results = run_after_healthy_poll(topology, str(home / "state"), lambda: write_script(script, code))
    assert [refusal_reasons(result) for result in results] == [set() if fails else {"empty"}] * RUNS_PER_FAULT
    return results


def refusal_reasons(result: dict[str, Any]) -> set[str]:
    """Return the reasons for which a run refused to prune."""
    return {refused["reason"] for refused in result["refused"] if refused["action"] == "prune"}


def last_message(results: Sequence[dict[str, Any]]) -> str:
    """Return the first message of the last run that has any."""
    for result in reversed(results):
        texts = [*result["reasons"], *result["warnings"], result.get("msg", "")]
        for text in filter(None, texts):
            return str(text).removeprefix("topology 'chat': ")
    return ""


@contextmanager
def five_node_mesh(rows: list[Row], group: str, strategy: str) -> Generator[FaultSetup]:
    """Start five nodes in a full mesh. The caller sets the topology's ``config``, which depends on their addresses."""
    with beams(5) as nodes:
        join(nodes)
        topology = options(nodes, strategy)
        topology["policy"].update(NO_GUESTS if strategy == "static" else AT_ONCE)
        yield FaultSetup(nodes, topology, rows, group)


def options(nodes: Sequence[Beam], strategy: str) -> dict[str, Any]:
    return {
        "topology": "chat",
        "strategy": strategy,
        "driver_config": {"cookie": COOKIE, "port": nodes[0].port, "timeout": 3},
        "policy": {"scope": [f"{BASENAME}@*"], "confirmation_interval": 0.1},
    }
