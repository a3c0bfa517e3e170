# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Once faults stop, runs make a simulated cluster whole, or state a remedy that does.

Set LIVENESS_SEEDS to try more seeds.
"""

import os
from pathlib import Path

import pytest

from tests.harness.simulation.etcd import SimulatedEtcd
from tests.harness.simulation.rabbitmq import SimulatedRabbitMQ
from tests.harness.simulation.tables import SimulatedTable

SEEDS = int(os.environ.get("LIVENESS_SEEDS", "40"))
SYSTEMS = pytest.mark.parametrize("system", [SimulatedEtcd, SimulatedRabbitMQ])


@SYSTEMS
def test_repeated_runs_make_the_cluster_whole_from_any_state_with_a_quorum(
    system: type[SimulatedTable], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    checked = 0
    for seed in range(SEEDS):
        cluster = system(seed, tmp_path / str(seed), monkeypatch)
        try:
            cluster.inject_random_faults()
            cluster.end_faults()
            if cluster.has_quorum() and cluster.lists_a_member():
                cluster.run_until_whole()
                checked += 1
        except AssertionError as error:
            pytest.fail(f"seed {seed}: {error}\n{cluster.history_text()}")
    assert checked > SEEDS / 2


@SYSTEMS
def test_simulated_cluster_does_not_recover_if_the_advice_in_warnings_is_ignored(
    system: type[SimulatedTable], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    cluster = system(10, tmp_path, monkeypatch)
    cluster.list_new_server()
    cluster.unlist(cluster.listed[0])
    with monkeypatch.context() as patch:
        patch.setattr(cluster, "follow_advice", lambda _message: ())
        with pytest.raises(AssertionError, match=r"(?s)not whole.*policy\.prune_live"):
            cluster.run_until_whole()
    cluster.run_until_whole()
