# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A team's own template in AWX changes a cluster only with a lasting state, or with ``memory: false``."""

import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.harness.awx.jobs import Jobs
from tests.harness.awx.team import HEAL, TeamTemplate, refused
from tests.harness.erlang.beam import COOKIE, Beam, beams, is_whole, static_mesh
from tests.harness.schedule.awx import Scheduler
from tests.harness.waiting import wait_until

pytestmark = pytest.mark.long

_ENDS = "ends with the job"


@pytest.fixture
def nodes() -> Iterator[list[Beam]]:
    with beams(2, basename="chat") as running:
        yield running


@pytest.fixture
def jobs(schedule: Scheduler, nodes: list[Beam], tmp_path: Path) -> Jobs:
    chat = static_mesh(nodes)
    chat["driver_config"] = {"cookie_file": "{{ lookup('env', 'CHAT_COOKIE_FILE') }}", "port": nodes[0].port}
    file = {"plugin": "selfheal.cluster.nodes", "topologies": {"chat": chat}}
    (schedule.repository / "chat.cluster.yml").write_text(json.dumps(file))
    schedule.runs(secrets={"CHAT_COOKIE": COOKIE}, awx_operations=["pause"])
    made = Jobs(schedule.controller, tmp_path)
    made.volume = schedule.volume
    return made


def _task(module: str, **options: object) -> dict[str, object]:
    return {f"selfheal.cluster.{module}": {"topology": "chat", **options}}


@pytest.mark.timeout(1800)
def test_team_template_changes_a_cluster_only_with_a_lasting_state_or_none(
    schedule: Scheduler, jobs: Jobs, nodes: list[Beam]
) -> None:
    """The cases share one installation, which is slow. Only the last one stores a state."""
    team = TeamTemplate(schedule.controller, jobs)
    _check_job_without_state_changes_nothing_until_the_state_is_turned_off(team, nodes)
    _reset(team, nodes)
    _check_role_needs_the_state_too(team, nodes)
    _reset(team, nodes)
    _check_job_with_the_volume_of_the_schedule_obeys_its_pause(team, nodes, jobs, schedule.volume)


def _reset(team: TeamTemplate, nodes: list[Beam]) -> None:
    team.set_variables()
    nodes[0].eval(f"erlang:disconnect_node('{nodes[1].name}')")
    wait_until(lambda: not any(node.peers() for node in nodes), 30, "the nodes to disconnect")


def _check_job_without_state_changes_nothing_until_the_state_is_turned_off(
    team: TeamTemplate, nodes: list[Beam]
) -> None:
    for output in (team.fails(), team.fails(job_type="check")):
        assert f"cannot see a pause or a maintenance, so nothing was changed: its state {_ENDS}" in output
        assert "add topology_memory: false" in output
    # Each task finds what the earlier ones have stored in the job's container.
    team.succeeds(
        [
            _task("membership_info"),
            _task("nodes_info"),
            *refused(_task("membership", duration=1), _ENDS),
            *refused(HEAL, _ENDS),
            *refused(_task("maintenance", node=nodes[0].name), _ENDS),
            *refused(_task("maintenance", node=nodes[0].name, state="absent"), _ENDS),
            *refused(_task("membership_pause", **{"for": "1h"}), _ENDS),
        ]
    )
    assert nodes[0].peers() == set()

    team.set_variables(topology_memory=False)
    assert team.succeeds().changed
    assert is_whole(nodes)

    team.set_variables()
    assert not team.succeeds([HEAL, _task("maintenance", node=nodes[0].name, state="absent")]).changed


def _check_job_with_the_volume_of_the_schedule_obeys_its_pause(
    team: TeamTemplate, nodes: list[Beam], jobs: Jobs, volume: Path
) -> None:
    (paused,) = jobs.launch("selfheal pause", extra_data={"for": "1h"})
    assert paused.status == "successful", paused.output
    assert "add only topology_memory: <schedule_memory_path>" in team.fails()

    team.set_variables(topology_memory=str(volume / "state"))
    team.succeeds([{**HEAL, "register": "result"}, {"assert": {"that": "result.memory.paused is string"}}])
    assert nodes[0].peers() == set()

    team.set_variables()
    assert team.succeeds([_task("membership", memory=False)]).changed
    assert is_whole(nodes)


def _check_role_needs_the_state_too(team: TeamTemplate, nodes: list[Beam]) -> None:
    tasks = [{"include_role": {"name": "selfheal.cluster.converge"}, "vars": {"topology_name": "chat"}}]
    assert "add topology_memory: false" in team.fails(tasks)
    assert nodes[0].peers() == set()
    team.set_variables(topology_memory=False)
    team.succeeds(tasks)
    assert is_whole(nodes)
