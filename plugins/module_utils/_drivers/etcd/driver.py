# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The etcd driver: the cluster keeps a member table, and changes it by a vote."""

from __future__ import annotations

import asyncio
import re
from typing import Optional, Sequence, Union

from ..._model.errors import OptionError, UnreachableError
from ..._model.member_table import MemberTable
from ..._model.nodes import Node
from ..._model.options import DriverOptions, Option, Topology, count, port, seconds
from ..._model.outcomes import Failed, Outcome, Pending, Unknown
from ..._model.plan import Stage
from ..._model.reasons import Operation
from ..._rules.tables.voting import Table
from ..base import Phase, Report
from ..common.member_lists import Member, NodePorts
from ..common.tls_config import TLS
from ..table_driver import Retry, Step, TableDriver
from .backup import Backup, save
from .changes import add, classify, promote, remove, transfer_leadership
from .gateway import ANSWER, CONNECTION, Refused
from .members import EtcdMembers, Place
from .ports import check_nodes
from .table_builder import MemberStatus, Snapshot, annotated

_ID = re.compile(r"[0-9A-Fa-f]{1,16}")
_SNAPSHOT_MAX_AGE = 600.0
"""Seconds for which a snapshot is recent enough. The changes of one run come close together, those of a loop may
not."""


def _check_ids(option: str, value: Sequence[str]) -> None:
    """A name would hold for the next member of that name too."""
    for one in value:
        if not _ID.fullmatch(one.strip()):
            raise OptionError(option, f"{one!r} is not the id of a member, as etcdctl member list has it")


OPTIONS = DriverOptions(
    {
        "backup": Option("path"),
        "backup_keep": count(3),
        "backup_timeout": seconds(600.0),
        "client_port": port(),
        "lost": Option("list", elements="str", may_be_empty=True, check=_check_ids),
        "password": Option(no_log=True),
        "peer_port": port(),
        "timeout": seconds(5.0),
        "tls": TLS,
        "username": Option(),
    },
    policy=("drain", "min_tolerance"),
    keeps_table=True,
    check_nodes=check_nodes,
)


class EtcdDriver(TableDriver[MemberStatus]):
    system = "etcd"
    phases = (
        Phase(CONNECTION, "look whether etcd runs there, and listens on that port", "etcd.rst"),
        Phase(ANSWER, "look at the log of etcd there", "etcd.rst"),
    )

    def __init__(self, topology: Topology) -> None:
        policy, config = topology.policy, topology.driver_config
        rules = Table(reversible=False, min_tolerance=policy.min_tolerance, drain=policy.drain)
        super().__init__(rules, config["timeout"], {number.strip().lower() for number in config["lost"] or ()})
        self._etcd = EtcdMembers(topology)
        self._topology = topology.name
        folder = config["backup"]
        self._backup = Backup(folder, config["backup_keep"], config["backup_timeout"]) if folder else None
        self._saved_at: Optional[float] = None
        self.preparation = f"save a snapshot in {folder}" if folder else ""

    async def read_member(self, node: Node) -> MemberStatus:
        return await self._etcd.read(node)

    async def apply(self, step: Step) -> Outcome:
        if not step.member:
            return await add(self._etcd, step)
        if step.action.operation == Operation.PROMOTE:
            return await promote(self._etcd, step, step.member)
        if self.table and self.table.leader == step.action.node:
            await transfer_leadership(self._etcd, step, self.table.by_name[str(step.action.observer)].id)
        return await remove(self._etcd, step, step.member)

    def classify(self, error: Exception) -> Union[Failed, Retry, Unknown]:
        return classify(error)

    def place_of(self, node: Node) -> Place:
        return self._etcd.place_of(node)

    def ports_of(self, node: Node, members: Sequence[Member]) -> NodePorts:
        return self._etcd.ports(node, members)

    def own_nodes(self, member: Member, desired: Sequence[Node]) -> Sequence[Node]:
        return self._etcd.own_nodes(member, desired)

    async def read_connections(self, node: Node, report: MemberStatus) -> Optional[frozenset[str]]:
        return await self._etcd.connections(node)

    def annotate(self, table: MemberTable, snapshot: Snapshot) -> MemberTable:
        return annotated(table, snapshot)

    async def perform(self, stage: Stage, desired: Sequence[Node], report: Report) -> None:
        via = self.responding_node(str(stage[0].observer))
        held_back = await self._back_up(via, desired) if via else None
        if held_back:
            for action in stage:
                report(action, held_back)
        else:
            await super().perform(stage, desired, report)

    async def close(self) -> None:
        self._etcd.close()

    async def _back_up(self, via: Node, desired: Sequence[Node]) -> Optional[Outcome]:
        """Save a snapshot if a backup is configured and there is no recent one.

        :returns: the outcome for all actions if nothing may be changed now.
        """
        now = asyncio.get_running_loop().time()
        if not self._backup or (self._saved_at is not None and now - self._saved_at < _SNAPSHOT_MAX_AGE):
            return None
        try:
            await save(self._etcd.another_gateway(via), self._topology, self._backup)
        except (OSError, ValueError, UnreachableError, Refused) as error:
            return Failed(f"no snapshot could be saved, and so nothing is changed: driver_config.backup: {error}")
        self._saved_at = now
        before = self.table
        await self.observe(desired, lambda _name: True)
        return None if before == self.table else Pending("the members changed while the snapshot was saved")
