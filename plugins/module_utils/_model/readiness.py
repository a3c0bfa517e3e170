# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of a cluster's replicas and leaders, which is used to decide whether a member may be stopped."""

from collections.abc import Callable, Iterable, Mapping, Set
from dataclasses import dataclass, field
from typing import NamedTuple

from .findings import Code, Finding, Refusal
from .member_table import quorum_size
from .reasons import Reason

FORCE = "force: true (or rolling_force)"
"""The option that accepts the risk of a stop, and its name in the playbook ``rolling``."""
MAJORITY = "majority"
"""The entry of ``policy.accept_loss`` that allows a stop whose only cost is an unavoidable loss of the majority."""


class ReplicaGroup(NamedTuple):
    """The replicas of one piece of data, such as a queue or a shard.

    ``name``: the data's name in messages, such as ``queue:shop/orders``.
    ``replicas``: the members that hold a replica, whether or not they are running.
    ``current``: the members whose replica has just responded and has caught up.
    ``needs_majority``: whether the data needs a majority of its replicas to stay available, rather than ``minimum``.
    ``is_optional``: an outage of this data causes a warning and does not block a stop.
    ``is_role``: whether messages speak of members for a duty, such as the primary role, rather than of replicas.
    ``excluded``: the members that cannot have that role, each with the cause.
    ``advice``: what to do if too few members can have that role.
    """

    name: str
    replicas: frozenset[str]
    current: frozenset[str]
    needs_majority: bool = True
    is_optional: bool = False
    minimum: int = 1
    is_role: bool = False
    excluded: tuple[tuple[str, str], ...] = ()
    advice: str = ""

    @property
    def required(self) -> int:
        """The number of current replicas that keep the data available."""
        return quorum_size(len(self.replicas)) if self.needs_majority else self.minimum


@dataclass(frozen=True)
class StopRisk(Finding):
    """A cost of stopping one member. With a reason as its code, it refuses the stop. Otherwise it is a warning.

    ``is_lasting``: whether the risk would also exist in a healthy cluster, so that waiting does not end it.
    ``loses``: the names of the data that the stop deletes. The stop is refused unless ``policy.accept_loss`` has them.
    ``loses_majority``: whether the risk is only that a majority is lost, although all other members are healthy.
    """

    is_lasting: bool = False
    loses: tuple[str, ...] = ()
    loses_majority: bool = False

    @classmethod
    def of(
        cls,
        member: str,
        cause: str,
        reason: Reason | None = None,
        is_lasting: bool = False,
        loses: tuple[str, ...] = (),
        loses_majority: bool = False,
    ) -> StopRisk:
        """Return the risk of stopping ``member``. ``cause`` has the fact, its consequence and the remedy."""
        code = reason or Code.STOP_RISK
        return cls(cause, code, nodes=(member,), is_lasting=is_lasting, loses=loses, loses_majority=loses_majority)

    @property
    def member(self) -> str:
        return self.nodes[0]

    @property
    def refusal(self) -> Refusal | None:
        return Refusal(self.cause, self.code) if isinstance(self.code, Reason) else None


@dataclass(frozen=True)
class ReplicationState:
    """The replica health and leadership of a cluster, used to decide whether a member can be stopped safely.

    ``groups``: the replica group of each piece of data, except data that every voter holds.
    ``active``: the members that must hand over work, such as leadership, before they stop.
    ``drained``: the members that have handed over their work and serve nothing until they are resumed.
    ``problem``: why the state could not be read. If it is set, no running member may be stopped.
    ``problem_reason``: the reason code for ``problem``.
    ``lag_causes``: why the replicas on a member have not caught up, where that is known.
    ``cut_off_causes``: why a member that responds is not working with the others, where that is known.
    ``risks``: the further costs of stopping each running member.
    ``start_risks``: the costs of starting each member that is down.
    ``joint_risks``: returns the reasons not to stop several members together that do not apply to any of them alone.
    ``maybe_running``: the unresponsive members whose ``risks`` apply even if they look down.
    ``restart_first``: the leader, if a changed setting needs its restart before the others, without a hand-over.
    """

    groups: tuple[ReplicaGroup, ...] = ()
    active: frozenset[str] = frozenset()
    drained: frozenset[str] = frozenset()
    problem: str = ""
    problem_reason: Reason = Reason.NO_ANSWER
    lag_causes: Mapping[str, str] = frozendict()
    risks: tuple[StopRisk, ...] = ()
    start_risks: tuple[StopRisk, ...] = ()
    joint_risks: Callable[[Set[str]], Iterable[StopRisk]] | None = field(default=None, compare=False)
    maybe_running: frozenset[str] = frozenset()
    cut_off_causes: Mapping[str, str] = frozendict()
    restart_first: frozenset[str] = frozenset()


class HandBack(NamedTuple):
    """What it takes to undo hand-overs that have left the members' work badly placed.

    ``problem``: what is wrong and how a person corrects it, or an empty string if the placement is no worse.
    ``move``: the member that should hand over its work next and the member that takes it, if that is safe now.
    ``delay``: the seconds that must pass between the last member's return and that move.
    """

    problem: str = ""
    move: tuple[str, str] | None = None
    delay: float = 0.0


class ServerProcess(NamedTuple):
    """The running process of a member. Unknown values are None.

    ``run_id``: a text that changes whenever the process restarts.
    ``pending_restart``: a message about the changed settings that the process does not use yet.
    """

    run_id: str | None = None
    version: str | None = None
    pending_restart: str | None = None
