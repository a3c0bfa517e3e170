# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Installations from git checkouts, and what runs by hand say about the schedule, on real Erlang nodes."""

import json
import re
from collections.abc import Sequence
from pathlib import Path

import pytest

from tests.harness.ansible.command import Run
from tests.harness.erlang.beam import COOKIE, Beam, beams, is_whole
from tests.harness.git import Checkout, Origin
from tests.harness.schedule.role import Scheduler, scheduler, topology_of_nodes

FILE = "app.cluster.yml"
RUN = "/etc/selfheal/selfheal/run"
OUTPUT = "/var/lib/selfheal/selfheal/output"
WARNING = "[WARNING]: schedule"
OPTIONS = {"backend": "cron", "cron_user": "root", "trial": None, "secrets": {"CHAT_COOKIE": COOKIE}}
pytestmark = [pytest.mark.long, pytest.mark.timeout(900)]


def listing(nodes: Sequence[Beam]) -> dict[str, str]:
    chat = {**topology_of_nodes(nodes), "policy": {"scope": ["*"], "max_prune": 4, "confirmation_interval": 0}}
    return {FILE: json.dumps({"plugin": "selfheal.cluster.nodes", "topologies": {"chat": chat}})}


def install(schedule: Scheduler, checkout: Checkout, **options) -> Run:
    return schedule.apply(schedule_inventories=[str(checkout.path / FILE)], **options).ok()


WHOLE = "chat:? whole"
"""The row of the table, or the only line of a run without news."""


def scheduled_run(schedule: Scheduler) -> str:
    schedule.host.run(RUN)
    return " ".join(schedule.host.read(OUTPUT).split())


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


def test_trial_announces_the_removal_of_a_replaced_node(tmp_path: Path) -> None:
    laptop = Origin(tmp_path).clone()
    with scheduler(tmp_path, **OPTIONS) as schedule, beams(4) as nodes:
        install(schedule, laptop.write(listing(nodes[:3])), schedule_trial=False)
        assert re.search(WHOLE, scheduled_run(schedule))
        trial = install(schedule, laptop.write(listing(nodes[1:]))).text
        assert f"converge will prune {nodes[0].name}" in trial
        assert "refused to" not in trial
        scheduled_run(schedule)
        assert is_whole(nodes[1:])
