# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The RabbitMQ driver: the cluster keeps a table of its members, who have data of which others may lack a copy.

It talks to all of them over the Erlang distribution protocol, as a hidden node: no command line, no HTTP.
"""

from __future__ import annotations

from functools import partial
from typing import Callable, Sequence

from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.base import Report
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.common.atomic import changed
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.common.beam.driver import BeamDriver
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.common.beam.members import BeamMembers
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.common.beam.opener import Opener
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.common.beam.options import BEAM, check_source
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.common.settle import settled
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.changes import Changes
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.look import Look
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.view import RabbitQuestion
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import DriverOptions, Option, Topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import Stage
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.base import Rules
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.tables.holds_data import HoldsData

OPTIONS = DriverOptions(
    {**BEAM, "grow": Option("bool", default=False)},
    erlang_names=True,
    policy=("accept_loss", "drain", "min_tolerance", "silent_is_dead"),
    keeps_table=True,
    check_source=check_source,
)


_POLL = 0.5


class RabbitDriver(BeamDriver):
    def __init__(self, topology: Topology) -> None:
        policy, config = topology.policy, topology.driver_config
        question = partial(RabbitQuestion, config["timeout"], config["grow"])
        self._members = members = BeamMembers(config, Opener(topology), question)
        super().__init__(members)
        self._look = Look(members, topology)
        self._rules = HoldsData(
            reversible=False, min_tolerance=policy.min_tolerance, drain=policy.drain, accept_loss=policy.accept_loss
        )
        self._changes = Changes(members, config["grow"], self._rules.may_go)

    @property
    def rules(self) -> Rules:
        return self._rules

    async def observe(self, desired: Sequence[Node], in_scope: Callable[[str], bool]) -> Observation:
        return await self._look.complete(await super().observe(desired, in_scope), desired)

    async def settle(
        self, desired: Sequence[Node], in_scope: Callable[[str], bool], done: Callable[[Observation], bool]
    ) -> Observation:
        async def look() -> Observation:
            seen = await self._members.observe(desired, in_scope, retry_unreachable=False)
            return await self._look.complete(seen, desired)

        return await settled(look, done, _POLL)

    async def perform(self, stage: Stage, desired: Sequence[Node], report: Report) -> None:
        for action in stage:
            await changed(action, partial(self._changes.make, action, self._look.views), report)
