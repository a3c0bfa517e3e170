# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The etcd driver: the cluster keeps a member table, and changes it by a vote."""

from __future__ import annotations

import asyncio
import contextlib
import re
from functools import partial
from typing import Callable, Optional, Sequence

from ..._model.errors import OptionError, UnreachableError
from ..._model.member_table import MemberTable
from ..._model.nodes import Node
from ..._model.observation import Observation
from ..._model.options import DriverOptions, Option, Topology, count, port, seconds
from ..._model.outcomes import Failed, Outcome, Pending
from ..._model.plan import PRUNE, Action, Stage
from ..._rules.tables.voting import Table
from ..base import Driver, Phase, Report
from ..common.atomic import changed
from ..common.polling import settled
from ..common.tls_config import TLS
from .backup import Backup, save
from .changes import add, promote, remove, transfer_leadership
from .gateway import ANSWER, CONNECTION, Refused
from .members import EtcdMembers
from .ports import check_nodes
from .replies import Listed

_ID = re.compile(r"[0-9A-Fa-f]{1,16}")
_POLL = 0.5
_SNAPSHOT_MAX_AGE = 600.0
"""Seconds for which a snapshot is recent enough. The changes of one run come close together, those of a loop may
not."""
_ELECTION = 8.0
"""Seconds for the election of a leader; one takes 1 to 2 with etcd's defaults."""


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


class EtcdDriver(Driver):
    phases = (
        Phase(CONNECTION, "look whether etcd runs there, and listens on that port", "etcd.rst"),
        Phase(ANSWER, "look at the log of etcd there", "etcd.rst"),
    )

    def __init__(self, topology: Topology) -> None:
        self._members = EtcdMembers(topology)
        policy = topology.policy
        self._rules = Table(reversible=False, min_tolerance=policy.min_tolerance, drain=policy.drain)
        self._table: Optional[MemberTable] = None
        self._topology = topology.name
        config = topology.driver_config
        folder = config["backup"]
        self._backup = Backup(folder, config["backup_keep"], config["backup_timeout"]) if folder else None
        self._saved_at: Optional[float] = None
        self.preparation = f"save a snapshot in {folder}" if folder else ""

    async def observe(self, desired: Sequence[Node], in_scope: Callable[[str], bool]) -> Observation:
        """Observe the members, and wait for an election if they have a quorum but no leader."""
        now = asyncio.get_running_loop().time
        deadline = now() + _ELECTION
        while True:
            observation = await self._members.observe(desired)
            self._table = table = observation.member_table
            if not table or table.leader or table.tolerance < 0 or now() > deadline:
                return observation
            await asyncio.sleep(_POLL)

    async def settle(
        self, desired: Sequence[Node], in_scope: Callable[[str], bool], done: Callable[[Observation], bool]
    ) -> Observation:
        return await settled(lambda: self.observe(desired, in_scope), done, _POLL)

    async def perform(self, stage: Stage, desired: Sequence[Node], report: Report) -> None:
        held_back = await self._prepare(str(stage[0].observer), desired)
        if held_back:
            for action in stage:
                report(action, held_back)
            return
        nodes = {node.name: node for node in desired}
        for action in stage:
            await changed(action, partial(self._change, action, nodes.get(action.node)), report)

    async def close(self) -> None:
        self._members.close()

    async def _prepare(self, member: str, desired: Sequence[Node]) -> Optional[Outcome]:
        """Save a snapshot if a backup is configured and there is no recent one.

        :returns: the outcome for all actions if nothing may be changed now.
        """
        now = asyncio.get_running_loop().time()
        if not self._backup or (self._saved_at is not None and now - self._saved_at < _SNAPSHOT_MAX_AGE):
            return None
        try:
            await save(self._members.another_gateway(member), self._topology, self._backup)
        except (OSError, ValueError, UnreachableError, Refused) as error:
            return Failed(f"no snapshot could be saved, and so nothing is changed: driver_config.backup: {error}")
        self._saved_at = now
        before, self._table = self._table, (await self._members.observe(desired)).member_table
        return None if before == self._table else Pending("the members changed while the snapshot was saved")

    async def _change(self, action: Action, node: Optional[Node]) -> Outcome:
        member = self._listed(action.node)
        if not member and action.kind == PRUNE:
            return Pending("it is no longer on the list by this name")
        if not member:
            return await add(self._members, action, node or Node(action.node))
        if action.kind != PRUNE:
            return await promote(self._members, action, member)
        successor = self._listed(str(action.observer))
        if self._table and self._table.leader == action.node and successor:
            # Without it the others elect one, which takes a second longer.
            with contextlib.suppress(UnreachableError, Refused):
                await transfer_leadership(self._members, action.node, successor)
        return await remove(self._members, action, member)

    def _listed(self, name: str) -> Optional[Listed]:
        """Return the entry in etcd's member list for a name in the plan."""
        entry = self._table.by_name.get(name) if self._table else None
        return next((one for one in self._members.members if entry and one.hex == entry.id), None)
