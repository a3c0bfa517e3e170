# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which runs of a user's own AWX job need a lasting state. ``tests/system/awx`` has the jobs themselves."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.awx_job import TEMPLATES_VARIABLE
from ansible_collections.selfheal.cluster.plugins.module_utils._io.run_context import read_run_context
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.files import StateFiles
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.lock import FileLock
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.backend import StateError
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from .scenes import THREE, A, B, C, Mesh, Scene, Table


class Job(Scene):
    """Runs that need their state, which is remote."""

    def open_state(self):
        self.is_remote = True
        state = super().open_state()
        state.must_last = True
        return state


def reject(*_arguments):
    raise StateError("the token was rejected")


@pytest.mark.parametrize(
    ("job", "variables", "memory", "must_last"),
    [
        ("7", {}, None, True),
        ("7", {}, "false", False),
        ("7", {TEMPLATES_VARIABLE: {"converge": "heal"}}, None, False),
        ("", {}, None, False),
    ],
)
def test_only_a_job_of_the_user_needs_the_state(tmp_path, monkeypatch, job, variables, memory, must_last):
    environment = {"JOB_ID": job, "AWX_HOST": "https://awx.test"}
    for name, value in {**environment, "SELFHEAL_CLUSTER_MEMORY": str(tmp_path)}.items():
        monkeypatch.setenv(name, value)
    topology = Scene(tmp_path, Mesh(THREE)).topology
    context = read_run_context({"awx_job_launch_type": "manual", **variables})
    assert not open_state(topology, memory, context=context).must_last
    required = context.requiring_lasting_state()
    assert open_state(topology, memory, context=required).must_last == must_last
    in_module = read_run_context(added=required.to_environment())
    assert open_state(topology, memory, context=in_module).must_last == must_last


@pytest.mark.parametrize("check", [False, True])
@pytest.mark.parametrize("make_driver", [lambda: Mesh((A, B), (C,)), lambda: Table((A, B))], ids=["mesh", "table"])
def test_unreadable_state_fails_only_a_run_that_would_add_a_node(tmp_path, monkeypatch, make_driver, check):
    job = Job(tmp_path, make_driver())
    monkeypatch.setattr(StateFiles, "read", reject)
    monkeypatch.setattr(StateFiles, "update", reject)
    job.inspect(THREE)
    job.converge((A, B), check=check)
    with pytest.raises(RoundAborted, match="so nothing was changed: the token was rejected. To use the schedule's"):
        job.converge(THREE, check=check)
    assert job.steps == []


def test_state_that_fails_at_the_lock_stops_a_connect(tmp_path, monkeypatch):
    job = Job(tmp_path, Mesh((A, B), (C,)))
    with monkeypatch.context() as patch:
        patch.setattr(FileLock, "acquire", reject)
        with pytest.raises(RoundAborted, match="the token was rejected"):
            job.converge(THREE)
    assert job.steps == []
    assert job.converge(THREE)["changed"]
