# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The guide's list of AWX objects, created exactly as it is written, heals a cluster."""

import json
import re
from pathlib import Path

import pytest

from tests.harness.awx.api import Awx
from tests.harness.awx.by_hand import create_listed_objects
from tests.harness.awx.jobs import Jobs
from tests.harness.erlang.beam import beams, is_whole, join, static_mesh


@pytest.mark.long
def test_listed_objects_converge_a_renamed_topology_once(controller: Awx, tmp_path: Path) -> None:
    file = tmp_path / "repository" / "chat.cluster.yml"
    file.parent.mkdir()
    create_listed_objects(controller, file.parent, [file.name])
    jobs = Jobs(controller, tmp_path)
    with beams(2, basename="chat") as chat:
        topology = static_mesh(chat)

        def push(name: str) -> None:
            file.write_text(json.dumps({"plugin": "selfheal.cluster.nodes", "topologies": {name: topology}}))

        push("old")
        jobs.update_inventory(file.name)
        push("new")
        (job,) = jobs.launch("by hand")
        assert job.status == "successful", job.output
        assert list(job.artifacts["selfheal_cluster"]) == ["new"]
        assert is_whole(chat)

        controller.one("inventory_sources")["overwrite"] = False
        push("newer")
        jobs.update_inventory(file.name)
        assert list(jobs.hosts()) == ["new", "newer"], "as the guide warns"


@pytest.mark.long
def test_advice_removes_a_guest_with_the_listed_template(controller: Awx, tmp_path: Path) -> None:
    file = tmp_path / "repository" / "chat.cluster.yml"
    file.parent.mkdir()
    create_listed_objects(controller, file.parent, [file.name])
    jobs = Jobs(controller, tmp_path)
    with beams(3, basename="chat") as chat:
        join(chat)
        topology = {**static_mesh(chat[:2]), "policy": {"scope": ["chat@*"]}}
        file.write_text(json.dumps({"plugin": "selfheal.cluster.nodes", "topologies": {"chat": topology}}))
        (job,) = jobs.launch("by hand")
        ((limit, variables),) = re.findall(r"with the limit (\w+) and the extra variables ({.+?})", job.output)
        (removal,) = jobs.launch("by hand", limit=limit, extra_data=json.loads(variables))
        assert (is_whole(chat[:2]), chat[2].peers()) == (True, set()), removal.output
