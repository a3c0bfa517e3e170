# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A soak of a project in git: colleagues, CI jobs and a schedule change a real Erlang mesh.

It fails if a run removes a member that the users still want, or if a schedule with the newest commit stays behind.
"""

import json
import os
import random
from collections.abc import Mapping
from contextlib import ExitStack
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import converge, inspect_cluster
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.finder import find_project
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.project import Controller

from tests.harness.erlang.beam import COOKIE, Beam, beams, wait_whole
from tests.harness.etcd import etcds
from tests.harness.git import Checkout, Origin

FILE = "app.cluster.yml"
EVENTS = ("edit", "edit", "undo", "undo", "self_join", "other_commit", "retried_job", "stale_checkout", "experiment")
EVENTS += ("older_branch", "older_branch", "squash_merge", "mistake")
_SEEDS = os.environ.get("TEST_PROJECT_SEEDS", "1 2 3 4").split()


class Team:
    """``wanted``: the nodes that the users want. ``_lists``: each pushed commit, with its nodes."""

    def __init__(self, home: Path, stack: ExitStack, seed: str) -> None:
        self._home, self._stack, self._choose, self._origin = home, stack, random.Random(seed), Origin(home)
        self.wanted = list(stack.enter_context(beams(3)))
        self._first = self.wanted[0]
        self._lists: list[tuple[str, list[Beam]]] = []
        self._colleagues = [self._origin.clone()]
        self._push(self._colleagues[0])
        self._colleagues.append(self._origin.clone())
        self.settle()

    def edit(self) -> None:
        grows = len(self.wanted) < self._choose.randint(4, 6)
        self._change([*self.wanted, self._start()] if grows else self.wanted[:-1])

    def undo(self) -> None:
        self._change(next((one for _commit, one in reversed(self._lists) if one != self.wanted), self.wanted))

    def self_join(self) -> None:
        """The user's own role joins a new node, and the schedule is installed later."""
        self.wanted = [*self.wanted, self._start()]
        self.wanted[-1].connect(self._first)
        wait_whole(self.wanted)
        self._push(self._choose.choice(self._colleagues).pull())
        self._scheduled()

    def other_commit(self) -> None:
        name = self._choose.choice(("README", "group_vars/web.yml"))
        self._choose.choice(self._colleagues).pull().commit({name: f"a: {self._choose.random()}"}).push()

    def retried_job(self) -> None:
        self._install(self._origin.clone(self._choose.randint(0, 1), self._choose.choice(self._lists)[0]))

    def stale_checkout(self) -> None:
        self._choose.choice((self._by_hand, self._install))(self._choose.choice(self._colleagues))
        self._scheduled()

    def experiment(self) -> None:
        """A colleague adds a node without a push, while CI installs another commit, and then takes it back."""
        colleague, before = self._choose.choice(self._colleagues).pull(), self.wanted
        self.wanted = [*before, self._start()]
        start, is_committed = colleague.head, self._choose.random() < 0.5
        self._by_hand((colleague.commit if is_committed else colleague.write)(self._files()))
        self._origin.clone().commit({"group_vars/db.yml": f"a: {self._choose.random()}"}).push()
        self._install(self._origin.clone(depth=1))
        self.wanted = before
        colleague.git("reset", "--hard", start)
        if self._by_hand(colleague)["memory"]["superseded"]:
            assert is_committed, "only a commit that is gone needs a confirmation"
            self._by_hand(colleague, makes_current=True)

    def older_branch(self) -> None:
        """A colleague runs the newest main, and then a branch with other work that began at an earlier list."""
        colleague = self._choose.choice(self._colleagues).pull()
        self._by_hand(colleague)
        colleague.switch(f"old-{self._choose.random()}", self._choose.choice(self._lists)[0])
        self._choose.choice((colleague.write, colleague.commit))({"group_vars/old.yml": "a: 1"})
        self._by_hand(colleague)
        colleague.commit({}).switch("main")
        assert not self._by_hand(colleague)["memory"]["superseded"]

    def squash_merge(self) -> None:
        """A branch adds a node, and is merged as a new commit. Its author returns to main without a pull."""
        colleague = self._choose.choice(self._colleagues).pull()
        self.wanted = [*self.wanted, self._start()]
        self._by_hand(colleague.switch(f"new-{self._choose.random()}", "main").commit(self._files()))
        self._push(self._origin.clone())
        self._by_hand(colleague.switch("main"))

    def mistake(self) -> None:
        """A colleague lists a node that does not exist, and takes the edit back without another run."""
        colleague = self._choose.choice(self._colleagues).pull()
        assert not self._by_hand(colleague.write(self._files("typo@127.0.0.1")))["changed"]
        colleague.git("checkout", FILE)
        assert self._scheduled()["verdict"] == "whole"

    def settle(self) -> None:
        newest = self._choose.choice(
            (self._origin.clone, lambda: self._origin.clone(depth=1), self._choose.choice(self._colleagues).pull)
        )
        result = self._install(newest())
        assert (result["memory"]["superseded"], result["verdict"]) == (None, "whole"), result["reasons"]
        wait_whole(self.wanted)

    def _change(self, wanted: list[Beam]) -> None:
        self.wanted, colleague = wanted, self._choose.choice(self._colleagues).pull()
        runs = self._choose.choice(("never", "before the commit", "after the commit"))
        if runs == "before the commit":
            self._by_hand(colleague.write(self._files()))
        self._push(colleague)
        if runs == "after the commit":
            assert not self._by_hand(colleague)["memory"]["superseded"]
        if runs != "never":
            self._scheduled()

    def _start(self) -> Beam:
        return self._stack.enter_context(beams(1, port=self._first.port))[0]

    def _files(self, *others: str) -> dict[str, str]:
        config = {"nodes": [*(node.name for node in self.wanted), *others]}
        return {FILE: json.dumps({"topologies": {"chat": {"strategy": "static", "config": config}}})}

    def _push(self, checkout: Checkout) -> None:
        self._lists.append((checkout.commit(self._files()).push().head, self.wanted))

    def _install(self, checkout: Checkout) -> Mapping[str, Any]:
        """Do what the role does, and return the result of the schedule's first run."""
        project = find_project([FILE], [], Controller(str(checkout.path)))
        variables = {"SCHEDULE": "selfheal", "INSTALLED_FROM": project.origin}
        self._installed = (checkout.path / FILE).read_text(), variables
        self._run(self._installed[0], {**variables, "TRIAL": "true"})
        return self._scheduled()

    def _scheduled(self) -> Mapping[str, Any]:
        return self._run(*self._installed)

    def _by_hand(self, checkout: Checkout, makes_current: bool = False) -> Mapping[str, Any]:
        return self._run((checkout.path / FILE).read_text(), {}, str(checkout.path / FILE), makes_current)

    def _run(
        self, text: str, variables: Mapping[str, str], file: str | None = None, makes_current: bool = False
    ) -> Mapping[str, Any]:
        policy = {"scope": ["*"], "confirmation_interval": 0.1, "max_prune": "100%"}
        # These runs share the test's process, which can stall for longer than the default timeout on a busy machine.
        driver_config = {"cookie": COOKIE, "port": self._first.port, "timeout": 30}
        options = {"topology": "chat", "driver_config": driver_config, "policy": policy}
        topology, converges = parse_topology(options | json.loads(text)["topologies"]["chat"]), "TRIAL" not in variables
        with patch.dict(os.environ, {f"SELFHEAL_CLUSTER_{name}": value for name, value in variables.items()}):
            state = open_state(topology, str(self._home / "state"), converges=converges, cluster_file=file)
            state.copies.makes_current |= makes_current
            result = (
                converge(topology, False, 5, state=state) if converges else inspect_cluster(topology, state=state)
            ).values
        assert {one["node"] for one in result.get("pruned", ())}.isdisjoint(node.name for node in self.wanted)
        return result


@pytest.mark.long
@pytest.mark.parametrize("seed", _SEEDS)
def test_no_wanted_member_is_removed_and_the_newest_commit_is_never_behind(tmp_path: Path, seed: str) -> None:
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
            topology = parse_topology(options)
            state = open_state(topology, str(tmp_path), converges=not inspects)
            return (inspect_cluster(topology, state=state) if inspects else converge(topology, False, 5, state=state))[
                0
            ]

        run(3, inspects=False)
        os.environ["SELFHEAL_CLUSTER_TRIAL"] = "true"
        (refused,) = run(2, inspects=True)["refused"]
        assert refused["reason"] != "never_listed"
