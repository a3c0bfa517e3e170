# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for the steps of a run with task files, against a simulated cluster."""

import json
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import pytest
from ansible.errors import AnsibleActionFail
from ansible_collections.selfheal.cluster.plugins.module_utils._io.run_context import read_run_context
from ansible_collections.selfheal.cluster.plugins.plugin_utils._task_files import steps as _steps
from ansible_collections.selfheal.cluster.plugins.plugin_utils._task_files.options import (
    next_step_from_options,
)

from tests.harness.messages import mentions

type Views = dict[str, set[str]]


class Cluster:
    """A simulated, transitively connected cluster that performs each step as the role's tasks would."""

    def __init__(self, *islands: str, desired: str = "abc", **options: Any) -> None:
        self.views: Views = {name: set(island) - {name} for island in islands for name in island}
        self.down: set[str] = set()
        self.problems: dict[str, str] = {}
        self.listings: list[Mapping[str, Any]] = [self.listing(desired)]
        self.list: Callable[[], Mapping[str, Any]] = self.read
        self.log: list[dict[str, Any]] = []
        self.steps: list[dict[str, Any]] = []
        self.options = {
            "strategy": "static",
            "config": {"nodes": list(desired)},
            "policy": {"scope": ["*"], "confirmation_interval": 3, "prune_live": True, **options.pop("policy", {})},
            "facts": {"transitive": True, "reversible": True},
            "topology": "web",
            "memory": "false",
            **options,
        }

    @staticmethod
    def listing(names: str, status: str = "complete") -> dict[str, Any]:
        reasons = [] if status == "complete" else ["NXDOMAIN"]
        nodes = [{"name": name, "address": f"10.0.0.{ord(name)}"} for name in names]
        return {"nodes": nodes, "status": status, "reasons": reasons}

    def read(self) -> dict[str, Any]:
        alive = {name: sorted(peers - self.down) for name, peers in self.views.items() if name not in self.down}
        down = {name: sorted(self.views[name] & self.down) for name in alive}
        return {"views": alive, "unreachable": dict.fromkeys(self.down, "it is off"), "down": down}

    def run(self) -> dict[str, Any]:
        """Perform all steps, and return the final one."""
        while True:
            learned = self.steps[-1].get("learned", []) if self.log else []
            step = next_step_from_options(
                read_run_context(), self.log, learned=json.loads(json.dumps(learned)), **self.options
            )
            self.steps.append(step)
            if step["step"] in ("end", "fail"):
                return step
            self.log.append({"step": step["step"], **self._do(step)})

    def step_names(self) -> list[str]:
        return [step["step"] for step in self.steps]

    def _do(self, step: dict[str, Any]) -> Mapping[str, Any]:
        if step["step"] == "discover":
            return {"listing": self.listings.pop(0) if len(self.listings) > 1 else self.listings[0]}
        if step["step"] == "list":
            return self.list()
        return {"problems": [self._act(action) for action in step["actions"]]}

    def _act(self, action: dict[str, Any]) -> str | None:
        observer, node = action["observer"], action["node"]
        if node in self.problems:
            return self.problems[node]
        if action["action"] == "disconnect":
            self.views[observer].discard(node)
            self.views[node].discard(observer)
        else:
            both = self.views[observer] | self.views[node] | {observer, node}
            for name in both & self.views.keys():
                self.views[name] = both - {name}
        return None


def events(step: Mapping[str, Any]) -> list[tuple[str, str]]:
    return [
        (event["event"], event["node"]) for event in step["result"]["events"] if event["node"] and "id" not in event
    ]


def test_healthy_cluster_needs_only_the_discover_and_list_steps() -> None:
    cluster = Cluster("abc")
    end = cluster.run()
    assert cluster.step_names() == ["discover", "list", "end"]
    assert [node["name"] for node in cluster.steps[1]["nodes"]] == ["a", "b", "c"]
    result = end["result"]
    assert (result["changed"], result["converged"], result["failed"], result["rounds"]) == (False, True, False, 1)
    assert "timings" not in result


def test_missing_node_is_connected_and_verified() -> None:
    cluster = Cluster("ab", "c")
    end = cluster.run()
    assert cluster.step_names() == ["discover", "list", "connect", "list", "end"]
    assert cluster.steps[2]["actions"] == [
        {
            "action": "connect",
            "observer": "a",
            "observer_address": "10.0.0.97",
            "node": "c",
            "node_address": "10.0.0.99",
            "reason": "island",
            "detail": "a is in another island",
        }
    ]
    assert events(end) == [("joined", "c")]
    assert end["result"]["connected"] == [{"observer": "a", "node": "c"}]


def test_prune_is_confirmed_by_a_second_discovery_and_verified() -> None:
    cluster = Cluster("abcx")
    end = cluster.run()
    assert cluster.step_names() == ["discover", "list", "discover", "list", "disconnect", "list", "end"]
    assert (cluster.steps[2]["attempt"], cluster.steps[2]["pause"]) == (1, 3.0)
    assert {action["observer"] for action in cluster.steps[4]["actions"]} == {"a", "b", "c"}
    assert {action["node_address"] for action in cluster.steps[4]["actions"]} == {None}
    assert events(end) == [("left", "x")]


@pytest.mark.parametrize("second", [Cluster.listing("", "failed"), Cluster.listing("ab", "partial")])
def test_nothing_is_pruned_unless_the_second_discovery_confirms_it(second: dict[str, Any]) -> None:
    cluster = Cluster("abcx")
    cluster.listings = [Cluster.listing("abc"), second, Cluster.listing("abc")]
    end = cluster.run()
    assert "disconnect" not in cluster.step_names()
    assert (end["step"], end["result"]["changed"], end["result"]["refused"][0]["reason"]) == (
        "end",
        False,
        "unconfirmed",
    )


def test_failed_discovery_fails_before_any_node_is_queried() -> None:
    cluster = Cluster("ab", "c")
    cluster.listings = [Cluster.listing("", "failed")]
    end = cluster.run()
    assert cluster.step_names() == ["discover", "fail"]
    assert end["msg"] == "topology 'web': discovery failed, so nothing was changed: NXDOMAIN"
    assert (end["result"]["failed"], end["result"]["changed"], end["result"]["status"]) == (True, False, "failed")


def test_check_mode_predicts_connects_and_prunes_without_running_them() -> None:
    cluster = Cluster("abx", "c", check_mode=True)
    end = cluster.run()
    assert cluster.step_names() == ["discover", "list", "discover", "list", "end"]
    result = end["result"]
    assert (result["changed"], result["events"]) == (True, [])
    assert {action["node"] for action in result["pruned"]} == {"x"}
    assert result["connected"] == [{"observer": "a", "node": "c"}]


def test_read_only_run_returns_the_plan_without_executing_it() -> None:
    cluster = Cluster("ab", "c", inspect=True)
    end = cluster.run()
    assert cluster.step_names() == ["discover", "list", "end"]
    assert [(line["action"], line["node"]) for line in end["result"]["plan"]] == [("connect", "c")]


def test_matching_fail_on_option_fails_the_run_but_keeps_its_result() -> None:
    end = Cluster("ab", "c", inspect=True, fail_on=["split"]).run()
    assert (end["step"], end["msg"]) == ("fail", "topology 'web': fail_on: the verdict is split")
    assert (end["result"]["failed"], end["result"]["failed_on"], len(end["result"]["plan"])) == (True, ["split"], 1)
    assert Cluster("ab", "c", fail_on=["split"]).run()["step"] == "end"
    with pytest.raises(AnsibleActionFail, match="fail_on: 'spilt' is not one of .*; did you mean split"):
        Cluster("abc", fail_on=["spilt"]).run()


def test_failed_connect_is_reported_and_other_connects_continue() -> None:
    cluster = Cluster("a", "b", "c")
    cluster.problems["b"] = "the switch is locked"
    end = cluster.run()
    assert events(end) == [("joined", "c"), ("connect_failed", "b")]
    assert (end["step"], end["result"]["converged"]) == ("end", False)


def test_ineffective_disconnect_is_not_reported_as_a_prune() -> None:
    cluster = Cluster("abcx")
    cluster.list = lambda: {"views": {name: [peer for peer in "abcx" if peer != name] for name in "abc"}}
    end = cluster.run()
    assert (end["result"]["changed"], end["result"]["pruned"], events(end)) == (False, [], [])
    delayed_reads = [step for step in cluster.steps if step["step"] == "list" and step["pause"]]
    assert len(delayed_reads) == 4
    assert not end["result"]["converged"]


def shrinking(members: str, memory: Path, policy: Mapping[str, Any], **options: Any) -> Cluster:
    """Return a cluster without ``policy.prune_live``, all of whose members an earlier run has seen listed."""
    options |= {"memory": str(memory), "policy": {"prune_live": None, **policy}}
    Cluster(members, desired=members, **options).run()
    return Cluster(members, **options)


def test_reversible_removal_prunes_a_live_member_but_no_guest(tmp_path: Path) -> None:
    shrinking("abcx", tmp_path, {})
    cluster = Cluster("abcxy", memory=str(tmp_path), policy={"prune_live": None, "absent_for": 0})
    cluster.listings = [{**cluster.listing("abc"), "generated": True}]
    assert events(cluster.run()) == [("left", "x")]


def test_only_a_down_member_is_pruned_if_removal_is_not_reversible(tmp_path: Path) -> None:
    cluster = shrinking("abcxy", tmp_path, {"max_prune": "2"}, facts={"transitive": True})
    cluster.down = {"x"}
    end = cluster.run()
    assert events(end) == [("left", "x"), ("prune_refused", "y")]


def test_live_member_is_kept_if_the_driver_declares_no_capabilities(tmp_path: Path) -> None:
    cluster = shrinking("abcx", tmp_path, {}, facts={})
    end = cluster.run()
    assert cluster.step_names() == ["discover", "list", "end"]
    assert end["result"]["refused"] == [{"node": "x", "action": "prune", "operation": None, "reason": "prune_live"}]


def test_node_omitted_by_the_list_nodes_tasks_is_unreachable() -> None:
    cluster = Cluster("abc")
    cluster.list = lambda: {"views": {"a": ["b", "c"], "b": ["a", "c"]}}
    end = cluster.run()
    assert end["result"]["unreachable_nodes"] == {"c": "the list_nodes tasks reported nothing for this node"}
    assert cluster.step_names() == ["discover", "list", "end"]


def test_list_nodes_failure_after_a_change_fails_the_run_but_reports_the_change() -> None:
    cluster = Cluster("ab", "c")
    answers = iter([cluster.read(), {"problem": "the switch is locked"}])
    cluster.list = lambda: next(answers)
    end = cluster.run()
    assert end["msg"] == "topology 'web': list_nodes_tasks failed, so nothing more was changed: the switch is locked"
    assert (end["result"]["changed"], events(end)) == (True, [])


def test_task_file_run_fails_at_the_maximum_number_of_steps(monkeypatch: pytest.MonkeyPatch) -> None:
    # Lower the limit, because each step replays all earlier steps.
    monkeypatch.setattr(_steps, "MAX_STEPS", 40)
    cluster = Cluster("abc", max_rounds=1000, policy={"confirmations": 1, "max_prune": "100%"})
    strays = iter(f"x{number}" for number in range(1000))
    cluster.views = {}
    cluster.views.update({name: set() for name in "abc"})

    def another_stray() -> dict[str, Any]:
        stray = next(strays)
        cluster.views[stray] = set()
        return {"views": {"a": ["b", "c", stray], "b": ["a", "c"], "c": ["a", "b"]}}

    cluster.list = another_stray
    end = cluster.run()
    assert end["step"] == "fail"
    assert "40 steps" in end["msg"]


@pytest.mark.parametrize(
    ("listed", "expected"),
    [
        ({}, "converge_views is not set"),
        ({"views": []}, "converge_views is not a dictionary"),
        ({"views": {"a": "b"}}, "converge_views['a'] is not a list of names"),
        ({"views": {"a": [1]}}, "converge_views['a'] is not a list of names"),
        ({"views": {"a": []}, "down": {"b": []}}, "converge_down['b'] is set, but converge_views"),
        ({"views": {"a": []}, "unreachable": ["b"]}, "converge_unreachable is not a dictionary"),
        ({"views": {"a": []}, "unreachable": {"a": "x"}}, "'a' is in both converge_views and converge_unreachable"),
    ],
)
def test_invalid_list_nodes_result_fails_the_run_without_changes(listed: dict[str, Any], expected: str) -> None:
    cluster = Cluster("ab", "c")
    cluster.list = lambda: listed
    end = cluster.run()
    assert mentions(end["msg"], "list_nodes_tasks", "invalid variables", "nothing was changed")
    assert expected in end["msg"]
    assert cluster.step_names() == ["discover", "list", "fail"]


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ({"strategy": "nowhere"}, "'nowhere' is unknown"),
        ({"policy": {"max_prune": "few"}}, "policy.max_prune: 'few'"),
        ({"policy": {"prun": True}}, "prun"),
        ({"policy": {"fence": True}}, "policy.fence: is not supported by task files"),
        ({"facts": {"exclusive": True}}, "exclusive"),
        ({"max_rounds": 0}, "max_rounds: 0 is less than 1"),
        ({"max_rounds": "many"}, "many"),
        ({"config": {"nods": []}}, "nods"),
    ],
)
def test_invalid_options_fail_a_task_file_run_at_its_first_step(options: dict[str, Any], expected: str) -> None:
    given = {"strategy": "static", "config": {"nodes": []}, "topology": "web", **options}
    with pytest.raises(AnsibleActionFail, match="topology 'web'") as error:
        next_step_from_options(read_run_context(), [], **given)
    assert expected in str(error.value)


def test_replaying_a_step_log_with_an_unexpected_step_is_an_error() -> None:
    with pytest.raises(AnsibleActionFail, match="entry 0 of the log is 'list' but 'discover'"):
        next_step_from_options(read_run_context(), [{"step": "list"}], "static", {"nodes": []})


@pytest.mark.parametrize(("status", "extra"), [("complete", ["d"]), ("partial", [])])
def test_result_names_missing_nodes_and_only_certain_extra_members(status: str, extra: list[str]) -> None:
    cluster = Cluster("abcd", policy={"prune": False})
    cluster.listings, cluster.down = [cluster.listing("abc", status)], {"c"}
    result = cluster.run()["result"]
    assert (result["missing"], result["extra"]) == (["c"], extra)
