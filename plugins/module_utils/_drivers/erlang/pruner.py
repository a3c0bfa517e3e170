# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Removes nodes from an Erlang cluster without breaking connections between the other members.

Without the kernel setting ``prevent_overlapping_partitions``, it is safe to disconnect the node on every member.

With that setting (the default since OTP 25), a disconnect on one member makes all members drop the node and usually
isolates the calling member too, and a disconnect on all members at once splits the whole cluster. The safe way is to
wait until Erlang's ``global`` server has synchronised, then call ``global:disconnect()`` once on the leaving node.
"""

import asyncio
from collections.abc import Iterable, Mapping, Sequence
from functools import partial

from ..._erldist.calls import RemoteCall
from ..._erldist.errors import BadRpc
from ..._erldist.terms import Atom, ExportFun
from ..._model.errors import UnreachableError
from ..._model.graph import missing_links_within_connected_groups
from ..._model.nodes import Node
from ..._model.outcomes import Failed
from ..._model.plan import Action
from ..base import RECONNECTED, FailureCause, FailureCauses, OutcomeCallback, report_action_outcomes
from ..beam.members import WATCH_SECONDS, watch_removal
from ..common.atomic import run_uninterrupted
from ..common.polling import poll_until
from .fence import FencedNodeOpener, is_global_disconnect_unsupported
from .members import ErlangMembers
from .mfa import CustomFunction

_SYNC_TIMEOUT = 10.0
"""Seconds to wait for Erlang's ``global`` server to synchronise on all members, before a removal is abandoned."""
_DISCONNECT_TIMEOUT = 5.0
"""Seconds to wait for a node to close all its connections, when it has to close them one by one."""
_FENCE_WATCH_SECONDS = 10.0
"""Seconds to keep checking that a fenced node stays out. Without a fence, a node can reconnect in under a second."""

_LEAVE = RemoteCall("global", "disconnect", [])
_NODES = RemoteCall("erlang", "nodes", [])
_SUSPEND = RemoteCall("sys", "suspend", [Atom("global_name_server")])
_RESUME = RemoteCall("sys", "resume", [Atom("global_name_server")])
_DISCONNECT_NODE = ExportFun(Atom("erlang"), Atom("disconnect_node"), 1)


class ErlangPruner:
    def __init__(self, members: ErlangMembers, disconnect: CustomFunction | None) -> None:
        self._members = members
        self._disconnect = disconnect

    async def prune(
        self, actions: Sequence[Action], desired: Sequence[Node], leave: bool, report: OutcomeCallback
    ) -> None:
        """Remove the nodes concurrently, and verify on the remaining members that they are gone.

        There is one attempt. If the run is interrupted, that attempt finishes first.

        :param leave: if True, each node disconnects itself; if False, the other members disconnect it. With
            ``prevent_overlapping_partitions``, a node disconnects itself only after the cluster has synchronised.
        """
        staying = [node for node in desired if self._members.is_responding(node.name)]
        needs_sync = self._members.mesh.exclusive and leave
        all_nodes = [*staying, *(Node(name) for name in sorted({action.node for action in actions}))]
        if needs_sync and not await poll_until(
            partial(self._is_global_name_server_synchronised, all_nodes), _SYNC_TIMEOUT
        ):
            not_synchronised = Failed.from_template("links.not_synchronised", seconds=_SYNC_TIMEOUT)
            report_action_outcomes(dict.fromkeys(actions, not_synchronised), report)
            return
        await run_uninterrupted(partial(self._disconnect_and_verify, actions, staying, leave, report))

    async def _disconnect_and_verify(
        self, actions: Sequence[Action], staying: Sequence[Node], leave: bool, report: OutcomeCallback
    ) -> None:
        leaving = sorted({action.node for action in actions})
        reasons = await (
            self._make_nodes_leave(leaving, staying) if leave else self._make_all_members_disconnect_nodes(actions)
        )
        watch_seconds = _FENCE_WATCH_SECONDS if self._members.fencing else WATCH_SECONDS
        removal = await watch_removal(self._members, frozenset(leaving), staying, watch_seconds)
        problems: FailureCauses = {
            action: (reasons.get(action.node) or removal.why_removal_failed(RECONNECTED))
            if action.node in removal.listed
            else None
            for action in actions
        }
        report_action_outcomes(problems, report)

    async def _make_nodes_leave(self, names: Sequence[str], staying: Sequence[Node]) -> Mapping[str, FailureCause]:
        members = [node.name for node in staying]
        if self._members.fencing:
            calls = [self._fence_and_disconnect_node(self._members.fencing, name, members) for name in names]
        else:
            calls = [self.disconnect_from_all_peers(name) for name in names]
        return dict(zip(names, await asyncio.gather(*calls), strict=True))

    async def _fence_and_disconnect_node(
        self, fencing: FencedNodeOpener, name: str, members: Sequence[str]
    ) -> FailureCause:
        fence = fencing.fence
        try:
            answer = await self._members.call_member(name, fence.build_leave_call(name, members))
        except (UnreachableError, BadRpc) as error:
            return error.reason
        problem = fence.describe_leave_failure(answer)
        if not problem:
            fencing.fenced.add(name)
        return await self.disconnect_from_all_peers(name) if is_global_disconnect_unsupported(answer) else problem

    async def disconnect_from_all_peers(self, name: str) -> FailureCause:
        """Make a node disconnect from all its peers at once. Return why that failed, or None on success."""
        try:
            await self._members.call_member(name, _LEAVE)
        except UnreachableError as error:
            return error.reason
        except BadRpc as error:
            if error.missing != _LEAVE.text:
                return error.reason
            return await self._disconnect_on_older_otp(name)
        return None

    async def _disconnect_on_older_otp(self, name: str) -> FailureCause:
        """Disconnect a node that lacks ``global:disconnect`` (before OTP 25.1), suspending ``global`` meanwhile."""
        try:
            try:
                await self._members.call_member(name, _SUSPEND)
                peers = await self._members.call_member(name, _NODES)
                await self._members.call_member(name, RemoteCall("lists", "foreach", [_DISCONNECT_NODE, peers]))
                await poll_until(partial(self._has_no_peers, name), _DISCONNECT_TIMEOUT)
            finally:
                await self._members.call_member(name, _RESUME)
        except (UnreachableError, BadRpc) as error:
            return error.reason
        return None

    async def _has_no_peers(self, name: str) -> bool:
        return not await self._members.call_member(name, _NODES)

    async def _make_all_members_disconnect_nodes(self, actions: Sequence[Action]) -> Mapping[str, FailureCause]:
        """Make the members disconnect the nodes, and return the errors by node.

        A call without an error does not prove success; the caller must check the members' peer lists.
        """
        results = await asyncio.gather(
            *(
                self._make_member_disconnect_nodes(observer, batch)
                for observer, batch in group_actions_by_performing_member(actions)
            )
        )
        return {name: reason for reasons in results for name, reason in reasons.items() if reason}

    async def _make_member_disconnect_nodes(
        self, observer: str, actions: Sequence[Action]
    ) -> Mapping[str, FailureCause]:
        names = [action.node for action in actions]
        if self._disconnect:
            reasons = await asyncio.gather(
                *(
                    self._call_member_and_return_error(observer, self._disconnect.build_remote_call(name))
                    for name in names
                )
            )
            return dict(zip(names, reasons, strict=True))
        call = RemoteCall("lists", "foreach", [_DISCONNECT_NODE, [Atom(name) for name in names]])
        return dict.fromkeys(names, await self._call_member_and_return_error(observer, call))

    async def _call_member_and_return_error(self, observer: str, call: RemoteCall) -> FailureCause:
        try:
            await self._members.call_member(observer, call)
        except UnreachableError as error:
            return error.reason
        except BadRpc as error:
            return self._disconnect.describe_failure(observer, call, error) if self._disconnect else error.reason
        return None

    async def _is_global_name_server_synchronised(self, nodes: Sequence[Node]) -> bool:
        """Return True if Erlang's ``global`` name server on every member has synchronised with all listed peers."""
        names = frozenset(node.name for node in nodes)
        return not missing_links_within_connected_groups(await self._members.read_views(nodes, names), names)


def group_actions_by_performing_member(actions: Sequence[Action]) -> Iterable[tuple[str, list[Action]]]:
    """Group actions by the member that is to perform them."""
    groups: dict[str, list[Action]] = {}
    for action in actions:
        groups.setdefault(str(action.observer), []).append(action)
    return groups.items()
