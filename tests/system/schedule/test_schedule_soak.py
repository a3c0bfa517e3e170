# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A soak of a static list with many copies: colleagues, CI jobs and a schedule change a real Erlang mesh.

It fails if a run removes a wanted member, if the schedule undoes a removal, or if the advice for the newest list does
not lead to exactly the wanted members.
"""

import os
import random
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import converge, inspect_cluster
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from tests.harness.erlang.beam import Beam, beams, wait_whole
from tests.harness.erlang.clusters import topology
from tests.harness.etcd import etcds
from tests.harness.simulation.runs import pruned, refusals

EVENTS = ("edit", "edit", "edit", "undo", "undo", "self_join", "retried_job", "stale_checkout", "experiment", "mistake")
_SEEDS = os.environ.get("TEST_PROJECT_SEEDS", "1 2 3 4").split()


class Team:
    """``wanted``: the nodes that the users want. ``_lists``: each list that they have published."""

    def __init__(self, home: Path, stack: ExitStack, seed: str) -> None:
        self._home, self._stack, self._choose = home, stack, random.Random(seed)
        self.wanted = list(stack.enter_context(beams(3)))
        self._first, self._lists, self._installed = self.wanted[0], [self.wanted], self.wanted
        self.settle()

    def edit(self) -> None:
        grows = len(self.wanted) < self._choose.randint(4, 6)
        self._change([*self.wanted, self._start()] if grows else self.wanted[:-1])

    def undo(self) -> None:
        self._change(next((one for one in reversed(self._lists) if one != self.wanted), self.wanted))

    def self_join(self) -> None:
        """The user's own role joins a new node, and the schedule is installed later."""
        self.wanted = [*self.wanted, self._start()]
        self._lists.append(self.wanted)
        self.wanted[-1].connect(self._first)
        wait_whole(self.wanted)
        self._check_that_schedule_undoes_nothing()

    def retried_job(self) -> None:
        self._install(self._choose.choice(self._lists))

    def stale_checkout(self) -> None:
        self._by_hand(self._choose.choice(self._lists))
        self._scheduled()

    def experiment(self) -> None:
        """A colleague adds a node without publishing it, while CI installs the schedule, and then takes it back."""
        before, self.wanted = self.wanted, [*self.wanted, self._start()]
        self._by_hand(self.wanted)
        self._install(before)
        self._check_that_schedule_undoes_nothing()
        self.wanted = before

    def mistake(self) -> None:
        """A colleague lists a node that does not exist, and takes the edit back without another run."""
        assert not self._by_hand(self.wanted, unknown=["typo@127.0.0.1"])["changed"]
        assert self._scheduled()["verdict"] == "whole"

    def settle(self) -> None:
        """Install the newest list, and do only what the schedule then advises."""
        result = self._install(self.wanted)
        if any(one["action"] == "connect" for one in result["refused"]):
            assert "run converge by hand with a list that has it" in str(result["refusal_causes"])
            self._by_hand(self.wanted)
        self._remove_as_advised(result)
        result = self._scheduled()
        assert (result["verdict"], result["changed"]) == ("whole", False), result["refusal_causes"]
        assert not self._find_unwanted()
        wait_whole(self.wanted)

    def _change(self, wanted: list[Beam]) -> None:
        self.wanted = wanted
        self._lists.append(wanted)
        if self._choose.random() < 0.7:
            self._remove_as_advised(self._by_hand(wanted))
            self._check_that_schedule_undoes_nothing()

    def _remove_as_advised(self, result: Mapping[str, Any]) -> None:
        unwanted = self._find_unwanted()
        assert set(result["removable"]) == unwanted, refusals(result)
        if unwanted:
            assert set(pruned(self._by_hand(self.wanted, remove=result["removable"]))) == unwanted

    def _check_that_schedule_undoes_nothing(self) -> None:
        """Run the schedule, whose list has not followed the last change."""
        for policy in ({}, {"prune_live": True}):
            assert not self._scheduled(**policy)["changed"]
        wait_whole(self.wanted)

    def _find_unwanted(self) -> set[str]:
        return set(self._first.peers()).difference(node.name for node in self.wanted)

    def _start(self) -> Beam:
        return self._stack.enter_context(beams(1, port=self._first.port))[0]

    def _install(self, nodes: list[Beam]) -> Mapping[str, Any]:
        """Return the result of the schedule's first run."""
        self._installed, self._origin = nodes, self._choose_checkout()
        return self._scheduled()

    def _scheduled(self, **policy: object) -> Mapping[str, Any]:
        variables = {"SELFHEAL_CLUSTER_SCHEDULE": "selfheal", "SELFHEAL_CLUSTER_INSTALLED_FROM": self._origin}
        with patch.dict(os.environ, variables):
            return self._run([node.name for node in self._installed], "schedule", policy)

    def _by_hand(self, nodes: Sequence[Beam], unknown: Sequence[str] = (), **options: Any) -> Mapping[str, Any]:
        return self._run([*(node.name for node in nodes), *unknown], self._choose_checkout(), {}, **options)

    def _choose_checkout(self) -> str:
        return self._choose.choice(("alice", "bob", f"job-{self._choose.randrange(10**6)}"))

    def _run(self, names: list[str], checkout: str, policy: Mapping[str, object], **options: Any) -> Mapping[str, Any]:
        # These runs share the test's process, which can stall for longer than the default timeout on a busy machine.
        policy = {"scope": ["*"], "max_prune": "100%", **policy}
        chat = topology(names, self._first.port, policy, driver_config={"timeout": 30}, **options)
        file = str(self._home / checkout / "app.cluster.yml")
        state = open_state(chat, str(self._home / "state"), converges=True, cluster_file=file)
        result = converge(chat, False, 5, state=state).values
        assert set(pruned(result)).isdisjoint(node.name for node in self.wanted)
        return result


@pytest.mark.long
@pytest.mark.parametrize("seed", _SEEDS)
def test_no_wanted_member_is_removed_and_each_unwanted_one_leaves_as_advised(tmp_path: Path, seed: str) -> None:
    events = random.Random(f"events {seed}").choices(EVENTS, k=25)
    with ExitStack() as stack:
        team = Team(tmp_path, stack, seed)
        for number, event in enumerate(events, 1):
            try:
                getattr(team, event)()
                team.settle()
            except AssertionError as error:
                raise AssertionError(f"after {events[:number]}") from error


@pytest.mark.long
def test_trial_knows_that_an_earlier_list_had_a_member_under_another_name(tmp_path: Path) -> None:
    with etcds(3) as members, patch.dict(os.environ, {"SELFHEAL_CLUSTER_SCHEDULE": "selfheal"}):

        def run(count: int, inspects: bool) -> Mapping[str, Any]:
            nodes = [member.address for member in members[:count]]
            options = {"topology": "kv", "strategy": "static", "config": {"nodes": nodes}, "driver": "etcd"}
            kv = parse_topology(options)
            state = open_state(kv, str(tmp_path), converges=not inspects)
            return (inspect_cluster(kv, state=state) if inspects else converge(kv, False, 5, state=state)).values

        run(3, inspects=False)
        os.environ["SELFHEAL_CLUSTER_TRIAL"] = "true"
        (refused,) = run(2, inspects=True)["refused"]
        assert refused["reason"] != "never_listed"
