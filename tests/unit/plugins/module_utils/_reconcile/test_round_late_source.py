# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A source that still lists only the nodes which a deploy has stopped."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Code
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Unreachable

from .scenes import A, B, C, D, Mesh, Scene, X

DNS = {"strategy": "dns", "config": {"query": "app.example", "node_basename": "app"}}
OLD = (A, B)


def replaced(place, new=(C, D), source=DNS):
    """Return a scene in which a run has seen the new nodes as members, and the old ones have stopped since."""
    scene = Scene(place, Mesh([*OLD, *new]), source, prune=False)
    assert scene.converge(OLD)["status"] == "complete"
    for node in OLD:
        scene.driver.stop(node)
    return Scene(place, scene.driver, source, max_prune="100%")


def test_members_that_respond_make_the_discovery_partial(tmp_path):
    result = replaced(tmp_path).converge(OLD)
    assert (result["status"], result["members"], result["changed"]) == ("partial", [C, D], False)


@pytest.mark.parametrize("cause", ["static list", "other nodes listed", "guests", "all stopped", "wrong identity"])
def test_run_fails_if_a_late_source_does_not_explain_the_silence(tmp_path, cause):
    scene = replaced(tmp_path, ["guest@10.0.0.9" if cause == "guests" else C], {} if cause == "static list" else DNS)
    if cause == "all stopped":
        scene.driver.stop(C)
    if cause == "wrong identity":
        scene.driver.fields = {"unreachable": {A: Unreachable("down"), B: Unreachable("other", Code.WRONG_IDENTITY)}}
    with pytest.raises(RoundAborted, match="none of the"):
        scene.converge([X] if cause == "other nodes listed" else OLD)
    assert scene.record.discovery.status == "complete"


def test_source_is_not_late_while_a_listed_node_responds(tmp_path):
    scene = Scene(tmp_path, Mesh([*OLD, C]), DNS)
    scene.converge([*OLD, C])
    assert scene.converge(OLD)["status"] == "complete"


def test_members_that_only_this_run_has_seen_are_found_when_the_listed_nodes_stop(tmp_path):
    scene = Scene(tmp_path, Mesh(OLD), DNS)
    scene.converge(OLD)
    scene.cluster.alive.add(C)
    scene.cluster.complete([*OLD, C])
    scene.cluster.unsync(A, B)
    for node in OLD:
        scene.after(0.5, scene.driver.stop, node)
    assert (scene.converge(OLD)["members"], scene.steps.count(("prune", C))) == ([C], 0)


def test_protected_node_is_no_sign_of_a_deploy(tmp_path):
    with pytest.raises(RoundAborted, match="none of the"):
        Scene(tmp_path, replaced(tmp_path, [C]).driver, DNS, protect=[C]).converge(OLD)


@pytest.mark.parametrize("has_recovered", [False, True])
def test_source_may_be_late_only_for_a_limited_time(tmp_path, has_recovered):
    scene = replaced(tmp_path)
    scene.converge(OLD)
    scene.clock.advance(7200)
    if has_recovered:
        scene.cluster.alive.update(OLD)
        scene.cluster.complete([*OLD, C, D])
        scene.converge([*OLD, C, D])
        for node in OLD:
            scene.driver.stop(node)
        assert scene.converge(OLD)["status"] == "partial"
    else:
        with pytest.raises(RoundAborted, match="none of the"):
            scene.converge(OLD)
