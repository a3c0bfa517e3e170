# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The RabbitMQ driver: the cluster keeps a member table, and a member may hold the only replica of a queue.

The driver connects to all members as a hidden Erlang node. It uses neither the command line tools nor HTTP.
"""

from __future__ import annotations

from functools import partial
from typing import Callable, Sequence

from ..._model.nodes import Node
from ..._model.observation import Observation
from ..._model.options import DriverOptions, Option, Topology
from ..._model.plan import Stage
from ..._rules.tables.holds_data import HoldsData
from ..base import Report
from ..common.atomic import changed
from ..common.beam.driver import BEAM, BeamDriver, check_nodes, check_source
from ..common.beam.members import BeamMembers
from ..common.beam.opener import Opener
from .changes import Changes
from .observe import ClusterObserver
from .view import RabbitQuery

OPTIONS = DriverOptions(
    {**BEAM, "grow": Option("bool", default=False)},
    erlang_names=True,
    policy=("accept_loss", "drain", "min_tolerance", "silent_is_dead"),
    keeps_table=True,
    check_source=check_source,
    check_nodes=check_nodes,
)


class RabbitDriver(BeamDriver):
    _poll = 0.5

    def __init__(self, topology: Topology) -> None:
        policy, config = topology.policy, topology.driver_config
        query = partial(RabbitQuery, config["timeout"], config["grow"])
        members = BeamMembers(config, Opener(topology), query)
        super().__init__(members)
        self._observer = ClusterObserver(members, topology)
        self._rules = HoldsData(
            reversible=False,
            min_tolerance=policy.min_tolerance,
            drain=policy.drain,
            accept_loss=policy.accept_loss,
            replicated="queues",
        )
        self._changes = Changes(members, config["grow"], self._rules.may_go)

    async def _observe(
        self, desired: Sequence[Node], in_scope: Callable[[str], bool], retry_unreachable: bool
    ) -> Observation:
        return await self._observer.complete(await super()._observe(desired, in_scope, retry_unreachable), desired)

    async def perform(self, stage: Stage, desired: Sequence[Node], report: Report) -> None:
        for action in stage:
            await changed(action, partial(self._changes.make, action, self._observer.views), report)
