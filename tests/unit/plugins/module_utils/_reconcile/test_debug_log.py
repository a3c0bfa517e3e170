# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The debug log that a module returns with -vvv."""

import logging
import re
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io import debug_log
from ansible_collections.selfheal.cluster.plugins.module_utils._io.debug_log import log
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import ClusterError, RoundError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.results import ModuleResult
from ansible_collections.selfheal.cluster.plugins.module_utils._module import Command, CommandRequest, execute_command

from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Runs, RunsWithoutGuests

from .._planner.plans import name, names

SECRET = "s3cr3t\\cookie"


def logged(work: Callable[[], object], topology: str = "chat") -> list[str]:
    """Return the lines that the work logs with -vvv, without their times."""

    def run(_request: CommandRequest) -> ModuleResult:
        work()
        return ModuleResult({})

    result = execute_command(Command({}, run), CommandRequest({"topology": topology}, False, {SECRET}, 3))
    return [line.partition("Z ")[2] or line for line in result.returned.values["debug_log"]]


@pytest.mark.parametrize(("verbosity", "keys"), [(0, set()), (2, set()), (3, {"debug_log"}), (4, {"debug_log"})])
def test_debug_log_is_returned_at_verbosity_three_or_higher(verbosity, keys):
    result = execute_command(
        Command({}, lambda _request: ModuleResult({})), CommandRequest({}, False, set(), verbosity)
    )
    assert set(result.returned.values) == keys


@pytest.mark.parametrize("error", [RoundError("aborted", {}), ClusterError("wrong"), KeyError(), KeyboardInterrupt()])
def test_debug_log_is_returned_on_failure(error):
    def work() -> None:
        with debug_log.log_duration("observe"):
            raise error

    (line,) = logged(work)
    assert line.startswith(f"chat: observe raised exception {type(error).__name__} after ")


def test_concurrent_runs_get_only_their_own_debug_log_lines():
    barrier = threading.Barrier(2, timeout=30)

    def run(topology: str) -> list[str]:
        return logged(lambda: (barrier.wait(), log.debug("in %s", topology), barrier.wait()), topology)

    with ThreadPoolExecutor(2) as pool:
        assert list(pool.map(run, ["chat", "web"])) == [["chat: in chat"], ["web: in web"]]


def test_debug_log_keeps_only_the_newest_lines(monkeypatch):
    monkeypatch.setattr(debug_log, "MAX_LINES", 2)
    lines = logged(lambda: [log.debug("line %d", number) for number in range(5)])
    assert lines == ["chat: 3 earlier lines were dropped", "chat: line 3", "chat: line 4"]


def test_cutting_a_long_line_exposes_no_part_of_a_secret():
    (line,) = logged(lambda: log.debug("%s%s and more", "x" * (debug_log.MAX_LINE_LENGTH - 12), SECRET))
    assert line.endswith("x******…")


def test_untrusted_text_cannot_forge_a_log_line():
    assert logged(lambda: log.debug("%s", "one\ntwo\x1b[2J")) == ["chat: one two [2J"]


def test_unmasked_lines_do_not_reach_the_root_logger(monkeypatch):
    records: list[logging.LogRecord] = []
    handler = logging.Handler()
    monkeypatch.setattr(handler, "emit", records.append)
    monkeypatch.setattr(logging.getLogger(), "handlers", [handler])
    assert logged(lambda: log.debug("%s", SECRET)) == ["chat: ********"]
    assert records == []


def test_debug_log_records_each_discovery_member_report_decision_and_call(tmp_path):
    runs = RunsWithoutGuests(tmp_path, Cluster(names(1, 2, 3, 4, 5), names(6)))
    lines = logged(lambda: runs.converge(names(1, 2, 3, 4, 6)))
    assert all(line.startswith("chat: ") for line in lines)
    in_order = [
        r"discover took [0-9.]+ s",
        f"discovered {name(6)}: ready",
        r"observe took [0-9.]+ s",
        f"{name(6)} reports peers: none",
        r"repeat discovery 1 .* took [0-9.]+ s",
        r"lock took [0-9.]+ s",
        rf"decision: prune {name(5)} on \S+ \(not_desired\): the source does not list the member",
        rf"decision: connect {name(6)} on \S+ \(island\)",
        rf"prune {name(5)} on \S+: done after [0-9.]+ s",
        r"connect stage took [0-9.]+ s",
        "decision: nothing to do",
        "verdict: whole",
    ]
    remaining = iter(lines)
    for pattern in in_order:
        assert any(re.search(pattern, line) for line in remaining), (pattern, lines)


def test_debug_log_contains_no_secrets_from_options_or_node_attributes(tmp_path):
    runs = Runs(tmp_path, Cluster(names(1, 2)), driver_config={"cookie": "an-undeclared-secret"})
    nodes = [Node(name(number), attributes={"token": "an-undeclared-secret"}) for number in (1, 2)]
    text = "\n".join(logged(lambda: runs.converge(Discovery.partial(nodes, [f"the server rejected {SECRET}"]))))
    assert "the server rejected ********" in text
    assert "s3cr3t" not in text
    assert "undeclared" not in text
