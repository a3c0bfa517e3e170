# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The exec driver, which manages any cluster that has commands to list, connect and disconnect members."""

from collections.abc import Callable, Sequence

from ..._model.nodes import Node
from ..._model.observation import Observation
from ..._model.options import Topology
from ..._model.plan import PRUNE, Stage
from ..._rules.links.pairwise import ConnectEveryPairRules
from ..._rules.links.transitive import AutoConnectMeshRules
from ..base import ConnectionPhase, Driver, OutcomeCallback
from ..common.polling import observe_until_settled
from .changes import ExecConnector, ExecPruner
from .commands import OBSERVER_AND_NODE, parse_template
from .members import COMMAND, OUTPUT, POLL_INTERVAL, ExecClusterClient


class ExecDriver(Driver):
    """A driver that manages a cluster by running the user's commands on the host where the Ansible module runs."""

    phases = (
        ConnectionPhase(COMMAND, "run the list_nodes command manually for this member", "exec.rst#the-commands"),
        ConnectionPhase(
            OUTPUT, "check that the output of list_nodes matches driver_config.format and path", "exec.rst#options"
        ),
        ConnectionPhase(
            "names", "configure discovery to return the same node names that the cluster uses", "exec.rst#views"
        ),
    )

    def __init__(self, topology: Topology) -> None:
        self._members = ExecClusterClient(topology)
        connect, disconnect = (
            parse_template(option, getattr(topology, option), OBSERVER_AND_NODE) for option in ("connect", "disconnect")
        )
        config = topology.driver_config
        # Commands do not show how members link each other, so the topology declares it.
        kind = AutoConnectMeshRules if config["transitive"] else ConnectEveryPairRules
        self._rules = kind(reversible=config["reversible"])
        self._connector = ExecConnector(self._members, connect)
        may_be_alive = config["reversible"] if topology.policy.prune_live is None else topology.policy.prune_live
        self._pruner = ExecPruner(self._members, disconnect, spreads=config["transitive"], only_dead=not may_be_alive)

    async def observe(self, desired: Sequence[Node], in_scope: Callable[[str], bool]) -> Observation:
        return await self._members.observe(desired, in_scope, retry_unreachable=True)

    async def settle(
        self, desired: Sequence[Node], in_scope: Callable[[str], bool], done: Callable[[Observation], bool]
    ) -> Observation:
        """Poll the cluster until ``done`` is true and every member that responded before responds again, or a timeout.

        A command can fail transiently, and a single failure must not make a member count as unreachable.
        """
        return await observe_until_settled(
            lambda: self._members.observe(desired, in_scope, retry_unreachable=False),
            lambda seen: done(seen) and not self._members.has_member_become_unreachable(seen),
            POLL_INTERVAL,
        )

    async def perform(self, stage: Stage, desired: Sequence[Node], report: OutcomeCallback) -> None:
        if stage[0].kind == PRUNE:
            await self._pruner.prune(stage, desired, report)
        else:
            await self._connector.connect(stage, report)

    async def close(self) -> None:
        """Do nothing: this driver holds no connections and leaves no commands running."""
