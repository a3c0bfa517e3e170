# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The ejabberd driver. The members of an ejabberd cluster are the nodes in its shared Mnesia schema.

The driver connects to them as a hidden node over the Erlang distribution protocol. Nodes join one at a time.
"""

from collections.abc import Sequence

from ..._model.nodes import Node
from ..._model.observation import Observation
from ..._model.options import Topology
from ..._model.plan import PRUNE, Stage
from ..._model.readiness import ReplicaGroup, ReplicationState
from ..._rules.links.joins_alone import SingleNodeJoinRules
from ..base import OutcomeCallback
from ..beam.beam_driver import BeamDriver
from ..beam.members import BeamMembers
from ..beam.opener import ConnectionOpener
from .changes import NodeJoiner, NodeRemover
from .view import EjabberdQuery


class EjabberdDriver(BeamDriver):
    def __init__(self, topology: Topology) -> None:
        self._rules = SingleNodeJoinRules(
            reversible=False,
            leaves_itself=True,
            spreads=True,
            comes_back=True,
            accept_loss=topology.policy.accept_loss,
        )
        super().__init__(BeamMembers(topology.driver_config, ConnectionOpener(topology), EjabberdQuery))

    @property
    def tests_paths(self) -> bool:
        return True

    async def read_readiness(self, observation: Observation) -> ReplicationState:
        """Report the tables that not every member holds. A stop keeps their records, so it gets only a warning."""
        holders: dict[str, set[str]] = {}
        for owner, table in (pair for view in observation.views.values() for pair in view.partly_replicated):
            holders.setdefault(table, set()).add(owner)
        return ReplicationState(
            tuple(
                ReplicaGroup(
                    table,
                    frozenset(names),
                    frozenset(names & observation.views.keys()),
                    needs_majority=False,
                    is_optional=True,
                )
                for table, names in sorted(holders.items())
            )
        )

    async def perform(self, stage: Stage, desired: Sequence[Node], report: OutcomeCallback) -> None:
        if stage[0].kind == PRUNE:
            await NodeRemover(self._members).prune(stage, desired, report)
        else:
            await NodeJoiner(self._members).connect(stage, desired, report)
