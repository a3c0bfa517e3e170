# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cron job and runs by hand, each with its own copy of the node list, on real Erlang nodes."""

import re
from collections.abc import Iterator, Sequence
from pathlib import Path

import pytest

from tests.harness.ansible.command import Run
from tests.harness.ansible.inventories import write
from tests.harness.erlang.beam import COOKIE, Beam, beams, is_whole
from tests.harness.erlang.clusters import lost_links
from tests.harness.schedule.role import Scheduler, scheduler, topology_of_nodes

RUN = "/etc/selfheal/selfheal/run"
OUTPUT = "/var/lib/selfheal/selfheal/output"
OPTIONS = {"backend": "cron", "cron_user": "root", "trial": None, "secrets": {"CHAT_COOKIE": COOKIE}}
pytestmark = [pytest.mark.long, pytest.mark.timeout(900)]


WHOLE = "chat:? whole"
"""The row of the table, or the only line of a run without news."""


def scheduled_run(schedule: Scheduler) -> str:
    schedule.host.run(RUN)
    return " ".join(schedule.host.read(OUTPUT).split())


class Copies:
    """A schedule that is installed from one checkout, and a colleague's checkout on the same machine."""

    def __init__(self, schedule: Scheduler, home: Path) -> None:
        self.schedule, self._checkout = schedule, home / "colleague"
        self._checkout.mkdir()
        schedule.host.write(home / "cookie", COOKIE, 0o600)
        schedule.ansible.environment["CHAT_COOKIE_FILE"] = str(home / "cookie")

    def install(self, nodes: Sequence[Beam], **policy: object) -> str:
        """Install the schedule, and return the output of its first run."""
        self.schedule.inventory(**self._topologies(nodes, policy))
        self.schedule.apply().ok()
        return scheduled_run(self.schedule)

    def by_hand(self, nodes: Sequence[Beam]) -> Run:
        file = write(self._checkout, self._topologies(nodes, {}))
        return self.schedule.ansible.playbook("selfheal.cluster.converge", "-i", str(file)).ok()

    def remove_as_printed(self, run: Run, node: Beam) -> None:
        self.schedule.ansible.paste(run, f"To remove {node.name}").ok()
        assert not node.peers()

    @staticmethod
    def _topologies(nodes: Sequence[Beam], policy: dict[str, object]) -> dict[str, object]:
        return {"chat": {**topology_of_nodes(nodes), "policy": {"scope": ["*"], "confirmation_interval": 0, **policy}}}


@pytest.fixture
def copies(tmp_path: Path) -> Iterator[Copies]:
    with scheduler(tmp_path, **OPTIONS) as schedule:
        yield Copies(schedule, tmp_path)


def test_runs_by_hand_report_a_failing_schedule_and_obey_a_pause_under_another_name(tmp_path: Path) -> None:
    wrong = {**OPTIONS, "trial": False, "secrets": {"CHAT_COOKIE": "the-cookie-before-the-rotation"}}
    with scheduler(tmp_path, **wrong) as schedule, beams(2) as nodes:
        topology = topology_of_nodes(nodes)
        file = schedule.inventory(chat=topology)
        schedule.host.write(tmp_path / "cookie", COOKIE, 0o600)
        schedule.ansible.environment["CHAT_COOKIE_FILE"] = str(tmp_path / "cookie")

        def by_hand(playbook: str, *arguments: str) -> Run:
            return schedule.ansible.playbook(f"selfheal.cluster.{playbook}", "-i", str(file), *arguments)

        schedule.apply().ok()
        assert schedule.host.run(RUN).returncode != 0
        assert "scheduled runs have failed or been blocked since" in by_hand("converge").ok().text
        check = by_hand("check", "-e", "check_schedule=false").ok().text
        assert "chat: whole, but the schedule fails or is blocked" in check
        assert "cookie" in check
        assert "before-the-rotation" not in check
        assert by_hand("check").code == 2
        schedule.apply(schedule_secrets=OPTIONS["secrets"]).ok()
        assert re.search(WHOLE, scheduled_run(schedule))
        assert "the schedule" not in by_hand("check").ok().text

        by_hand("pause", "-e", "for=1h").ok()
        variables = {f"topology_{key}": value for key, value in topology.items()}
        play = {"hosts": "localhost", "gather_facts": False, "roles": ["selfheal.cluster.converge"], "vars": variables}
        assert "for topology 'chat', which has the same nodes" in schedule.ansible.playbook([play], "-v").ok().text
        named = schedule.ansible.playbook([play], "-e", "topology_name=chat", "-v").ok().text
        assert ("no changes are made until" in named, "has the same nodes" in named) == (True, False)


def test_running_node_that_the_schedule_has_dropped_stays_until_the_printed_command_is_run(copies: Copies) -> None:
    with beams(4) as nodes:
        replaced, *staying = nodes
        assert re.search(WHOLE, copies.install(nodes[:3]))
        output = copies.install(staying)
        assert f"refused to prune {replaced.name} (prune_live)" in output
        assert f"converge_remove={replaced.name}" in output
        assert (is_whole(nodes), lost_links(nodes)) == (True, {})

        copies.remove_as_printed(copies.by_hand(staying), replaced)
        assert re.search(WHOLE, scheduled_run(copies.schedule))
        assert (is_whole(staying), lost_links(staying, but=[replaced])) == (True, {})


def test_schedule_with_prune_live_removes_a_node_only_after_its_own_list_has_had_it(copies: Copies) -> None:
    with beams(4) as nodes:
        *old, new = nodes
        copies.install(old, prune_live=True)
        assert f"another node list than this run: it left out {new.name}" in copies.by_hand(nodes).text
        for output in (scheduled_run(copies.schedule), copies.install(old, prune_live=True)):
            assert f"refused to prune {new.name} (superseded)" in output
            assert "install the schedule again" in output
        assert (is_whole(nodes), lost_links(nodes)) == (True, {})

        assert re.search(WHOLE, copies.install(nodes, prune_live=True))
        assert "the schedule" not in copies.by_hand(nodes).text
        assert f"pruned {new.name}" in copies.install(old, prune_live=True)
        assert (is_whole(old), new.peers()) == (True, frozenset())


@pytest.mark.parametrize("remedy", ["install again", "list it by hand"])
def test_schedule_does_not_add_again_the_node_that_a_colleague_has_removed(copies: Copies, remedy: str) -> None:
    with beams(4) as nodes:
        *staying, removed = nodes
        copies.install(nodes)
        copies.remove_as_printed(copies.by_hand(staying), removed)
        output = scheduled_run(copies.schedule)
        assert f"refused to connect {removed.name} (superseded)" in output
        assert "the schedule's node list may be old" in output
        assert (is_whole(staying), removed.peers()) == (True, frozenset())

        if remedy == "install again":
            assert re.search(WHOLE, copies.install(staying))
            assert not removed.peers()
            assert re.search(WHOLE, copies.install(nodes)), "the schedule's own list has dropped the node"
        else:
            copies.by_hand(nodes)
            assert re.search(WHOLE, scheduled_run(copies.schedule))
        assert (is_whole(nodes), lost_links(staying, but=[removed])) == (True, {})
