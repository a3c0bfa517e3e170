# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The result keys ``missing`` and ``extra``, and what ``remove`` does with nodes that are not members."""

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundError
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import converge, inspect_cluster
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from tests.harness.erlang.beam import Beam, beams, join, static_mesh, wait_whole
from tests.harness.erlang.clusters import with_warnings


def _heal(nodes: Sequence[Beam], memory: Path, **options: Any) -> dict[str, Any]:
    topology = parse_topology(static_mesh(nodes, topology="chat", policy={"confirmation_interval": 0}, **options))
    return with_warnings(converge(topology, False, 5, state=open_state(topology, str(memory))))


def test_missing_names_the_nodes_outside_the_largest_island() -> None:
    with beams(5) as nodes:
        join(nodes[:3])
        nodes[4].kill()
        result = inspect_cluster(parse_topology(static_mesh(nodes[1:]))).values
        assert (result["missing"], result["extra"]) == (sorted(one.name for one in nodes[3:]), [nodes[0].name])


def test_remove_accepts_a_stopped_node_and_reports_an_unknown_name(tmp_path: Path) -> None:
    with beams(3) as nodes:
        assert _heal(nodes, tmp_path / "state")["missing"] == []
        nodes[2].kill()
        wait_whole(nodes[:2])
        for _run in range(2):
            known = _heal(nodes[:2], tmp_path / "state", remove=[nodes[2].name])
            assert (known["changed"], known["unknown_names"], known["findings"]) == (False, [], [])
            unknown = _heal(nodes[:2], tmp_path / "new", remove=[nodes[2].name])
            assert (unknown["changed"], unknown["unknown_names"]) == (False, [nodes[2].name])
            assert [one["code"] for one in unknown["findings"]] == ["option_ignored"]
            with pytest.raises(RoundError, match="'typo' is not a member") as failure:
                _heal(nodes[:1], tmp_path / "state", remove=["typo"])
            assert (failure.value.result["unknown_names"], failure.value.result["changed"]) == (["typo"], False)
