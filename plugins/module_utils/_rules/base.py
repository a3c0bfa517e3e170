# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The base class of the membership rules, which define how nodes join and leave each kind of cluster.

Each driver chooses its rules. Only the planner decides which members may leave. The rules decide how, and can only add
refusals.

The planner and the executor use the rules like this::

    rules = driver.rules                                              # such as AutoConnectMeshRules(reversible=True)
    rules.plan_additions(discovery, observation, wanted, staying)     # connects and their refusals
    rules.plan_removals("app@10.0.0.3", leaving, observation, why)    # the calls that remove one member
    rules.group_into_stages(actions)                                  # the actions in execution order
    rules.find_actions_to_cancel(stage, observation)                  # the actions to cancel just before a stage
    rules.predict_observation(plan, observation)                      # the members' links after the plan
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence, Set
from dataclasses import dataclass, replace
from typing import ClassVar

from .._model.findings import Refusal
from .._model.graph import find_connected_groups
from .._model.nodes import Discovery
from .._model.observation import Observation, View
from .._model.options import CALLS
from .._model.plan import CONNECT, PRUNE, REFUSE, Action, Plan, Stage
from .._model.policy import Policy
from .._model.reasons import Reason

LINK_ONLY_CALLS = frozenset(CALLS)
"""The calls that a driver can perform using links alone."""


def refuse_for_busy_member(view: View) -> Refusal:
    return Refusal.from_template("links.member_busy", process=view.busy, member=view.observer)


@dataclass(frozen=True)
class Rules:
    """The base class of the rules that define how nodes join and leave a cluster.

    ``reversible``: a pruned live member can be restored by connecting it again.
    ``leaves_itself``: a member can leave safely only through a call on that member.
    ``spreads``: when one member removes a node, all members connected to that member drop the node too.
    ``comes_back``: a pruned node that restarts with its old data becomes a member again.
    ``by_link``: which of ``connect``, ``disconnect`` and ``list_nodes`` are known to change only links. User-supplied
    functions are not included, because their effect is unknown.
    ``can_fence``: ``policy.fence`` can keep a pruned node out.
    """

    guarded: ClassVar[bool] = False
    """Whether the cluster is observed again, for :meth:`find_actions_to_cancel`, before each stage except the first.

    Links do not need this: the driver verifies each prune, and connecting two linked nodes changes nothing.
    """

    reversible: bool
    leaves_itself: bool = False
    spreads: bool = False
    comes_back: bool = False
    by_link: frozenset[str] = LINK_ONLY_CALLS
    can_fence: bool = False

    keeps_table: ClassVar[bool] = False
    """Whether the cluster keeps a member table, where a request that got no response may still take effect later."""

    @property
    def is_mesh(self) -> bool:
        """Whether membership is only links, so that a connect stores nothing on any node."""
        return not (self.keeps_table or self.comes_back)

    def with_policy(self, policy: Policy) -> Rules:
        """Return these rules with the options of another policy."""
        return replace(self, **{key: getattr(policy, key) for key in ("accept_loss", "drain") if hasattr(self, key)})

    def find_dependent_members(self, name: str, observation: Observation) -> Sequence[str]:
        """Return the members that exist only for this member's sake, such as the replicas of a primary."""
        return ()

    def request_check(self, observation: Observation) -> Callable[[str], bool]:
        """Return ``is_timed_out_change_over`` for this observation, as the stored state needs it."""
        return lambda member: self.is_timed_out_change_over(member, observation)

    def is_timed_out_change_over(self, called_member: str, observation: Observation) -> bool:
        """Return True if an unanswered membership change request to ``called_member`` can no longer take effect."""
        return True

    def may_settle_change(self, called_member: str, observation: Observation) -> bool:
        """Return True if the driver's ``settle_change`` can now end such a request, which does not end by itself."""
        return False

    def plan_additions(
        self, discovery: Discovery, observation: Observation, wanted: frozenset[str], staying: frozenset[str]
    ) -> Iterator[Action]:
        """Yield the actions that connect missing nodes, and a refusal for each node that cannot be connected.

        :param wanted: the desired nodes that should be in the cluster now.
        :param staying: the managed nodes that the plan keeps. Only these count as a path between two nodes.
        """
        raise NotImplementedError

    def lacks_only_synchronisation(self, names: Set[str], observation: Observation) -> bool:
        """Return True if no island of these nodes lacks a link, and a rejoin would only make the links synchronise."""
        return False

    def why_all_removals_are_blocked(self, observation: Observation) -> Refusal | None:
        """Return the obstacle that currently blocks all removals, if any."""
        return None

    def why_member_may_not_be_removed(self, name: str, observation: Observation) -> Refusal | None:
        """Return a refusal if another member has not finished connecting to or disconnecting from this node."""
        reported_by = observation.nodes_with_unsynchronised_links.get(name)
        if not reported_by:
            return None
        view = observation.views[reported_by]
        if view.busy:
            return refuse_for_busy_member(view)
        return Refusal.from_template("links.link_unfinished", member=reported_by)

    def _refuse_connects_while_syncing(self, wanted: frozenset[str], observation: Observation) -> Iterator[Action]:
        """Yield a refusal to connect each node whose join or departure another member is still processing.

        A connect would have no effect until that member has finished.
        """
        for node in sorted(wanted):
            obstacle = self.why_member_may_not_be_removed(node, observation)
            if obstacle:
                yield refuse_connect_for(node, obstacle)

    def plan_removals(
        self, name: str, leaving: frozenset[str], observation: Observation, detail: str
    ) -> Iterator[Action]:
        """Yield the prune actions that remove one member from the cluster.

        :param leaving: all members that the plan removes.
        """
        if self.leaves_itself and name in observation.responding_or_linked_nodes:
            yield Action(PRUNE, name, Reason.NOT_DESIRED, name, detail=detail)
            return
        listing = [one for one, view in sorted(observation.views.items()) if name in view.peers and one != name]
        # Make the call on a member that is also being removed only if no other member is available.
        observers = [one for one in listing if one not in leaving] or listing
        for observer in _pick_one_member_per_connected_group(observers, observation) if self.spreads else observers:
            yield Action(PRUNE, name, Reason.NOT_DESIRED, observer, detail=detail)

    def label_actions_with_operations(self, actions: Iterable[Action], observation: Observation) -> Iterable[Action]:
        """Return the actions, each labelled with the operation that performs it, such as promoting a learner.

        Only clusters with a member table have operations, so this default returns the actions unchanged.
        """
        return actions

    def is_member_in_sync(self, name: str, observation: Observation) -> bool:
        """Return True if a running member of a table is known to have the current data of its share of the cluster."""
        return False

    def group_into_stages(self, actions: Sequence[Action]) -> tuple[Stage, ...]:
        """Split the actions into two stages: all removals (prunes), then all connects.

        Removals come first because they are unsafe while the members are still synchronising after a connect.
        """
        stages = (tuple(action for action in actions if action.kind == kind) for kind in (PRUNE, CONNECT))
        return tuple(filter(None, stages))

    def find_actions_to_cancel(self, stage: Stage, observation: Observation) -> Mapping[Action, Refusal]:
        """Return the planned actions in ``stage`` that are no longer safe, each with the reason.

        This method is called only if the class attribute ``guarded`` is True.

        :param observation: the cluster as observed after the previous stage.
        """
        return {}

    def predict_observation(self, plan: Plan, observation: Observation) -> Observation:
        """Predict the links that each remaining member would report if the whole plan succeeded."""
        gone = frozenset(action.node for action in plan.prunes)
        staying = {name: view for name, view in observation.views.items() if name not in gone}
        linked = {name: set(view.connected_peers - gone) for name, view in staying.items()}
        for action in plan.connects:
            for one, other in ((action.observer, action.node), (action.node, action.observer)):
                if one in linked and other:
                    linked[one].add(other)
        views = {name: _copy_peer_list_with_links(view, linked[name], gone) for name, view in staying.items()}
        predicted = views if observation.silent_members else self._predict_automatic_links(views, gone)
        return Observation(predicted, observation.unreachable)

    def _predict_automatic_links(self, views: Mapping[str, View], gone: frozenset[str]) -> Mapping[str, View]:
        """Predict each member's links after the members have automatically connected to their peers' peers."""
        predicted = dict(views)
        for island in find_connected_groups(views, Observation(views).members):
            for name in views.keys() & frozenset(island):
                predicted[name] = _copy_peer_list_with_links(
                    views[name], views[name].connected_peers.union(island) - {name}, gone
                )
        return predicted


def _copy_peer_list_with_links(view: View, linked: Set[str], gone: frozenset[str]) -> View:
    """Return a copy of a member's peer list in which the peers in ``linked`` are connected and synchronised."""
    peers = frozenset(linked)
    down = view.down - peers - gone
    return replace(view, peers=peers | down, synced=None if view.synced is None else peers, down=down)


def refuse_connect(node: str, reason: Reason, detail: str) -> Action:
    """Build the action that refuses to connect a node."""
    return Action(REFUSE, node, reason, refused=CONNECT, detail=detail)


def refuse_connect_for(node: str, refusal: Refusal) -> Action:
    finding = refusal if refusal.template or refusal.facts else None
    detail = replace(refusal, facts={**refusal.facts, "keys": (node,)}).reason if refusal.template else refusal.cause
    return Action(REFUSE, node, refusal.code, refused=CONNECT, detail=detail, finding=finding, doubted=refusal.doubted)


def refuse_prune_for(node: str, refusal: Refusal) -> Action:
    return refuse_connect_for(node, refusal)._replace(refused=PRUNE)


def _pick_one_member_per_connected_group(observers: Sequence[str], observation: Observation) -> Sequence[str]:
    parts = find_connected_groups(observation.views, observation.members)
    chosen = (next((observer for observer in observers if observer in part), None) for part in parts)
    return [observer for observer in chosen if observer]
