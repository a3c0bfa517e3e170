# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Enums for reason codes, operations, roles and verdicts. Their values are public and explained in the manual.

Results, events, state files and filters use the enums' string values, because ansible-core accepts only plain strings.
"""

from enum import StrEnum


class Reason(StrEnum):
    """The reason for an action in a plan."""

    # Why a node is connected or pruned.
    MISSING = "missing"
    ISLAND = "island"
    REJOIN = "rejoin"
    REPAIR = "repair"
    NOT_DESIRED = "not_desired"

    # Why a node is kept as it is.
    GUEST = "guest"
    HANDOVER = "handover"
    NOT_READY = "not_ready"
    OUT_OF_SCOPE = "out_of_scope"
    PROTECTED = "protected"
    TERMINATING = "terminating"

    # Why a connect or a prune is refused.
    AWAITING_START = "awaiting_start"
    BLOCKED = "blocked"
    CANNOT_RETURN = "cannot_return"
    CHANGING = "changing"
    CLAIMED = "claimed"
    DATA = "data"
    DRAIN = "drain"
    EMPTY = "empty"
    HELD = "held"
    LAST_COPY = "last_copy"
    MAINTENANCE = "maintenance"
    MAX_PRUNE = "max_prune"
    MIN_NODES = "min_nodes"
    MIN_TOLERANCE = "min_tolerance"
    NEVER_LISTED = "never_listed"
    NEW_CLUSTER = "new_cluster"
    NO_ANSWER = "no_answer"
    NO_CLUSTER = "no_cluster"
    NO_MEMORY = "no_memory"
    NO_PATH = "no_path"
    NO_QUORUM = "no_quorum"
    NO_SCOPE = "no_scope"
    NOT_NAMED = "not_named"
    NOT_YET = "not_yet"
    OTHER_CLUSTER = "other_cluster"
    OTHER_MEMBERSHIP = "other_membership"
    OTHER_NAME = "other_name"
    OTHER_VERSION = "other_version"
    OWNS_SLOTS = "owns_slots"
    PARTIAL = "partial"
    PARTITIONED = "partitioned"
    PAUSED = "paused"
    PEER_URL = "peer_url"
    PRUNE_LIVE = "prune_live"
    PRUNE_OFF = "prune_off"
    RECONNECTS = "reconnects"
    SAMPLES = "samples"
    SPLIT = "split"
    STILL_RUNNING = "still_running"
    SUPERSEDED = "superseded"
    TOO_FEW_DESIRED = "too_few_desired"
    UNAUTHORITATIVE = "unauthoritative"
    UNCONFIRMED = "unconfirmed"
    UNIDENTIFIED = "unidentified"
    UNKNOWN = "unknown"
    UNPLACED = "unplaced"
    UNSEEN = "unseen"
    UNSTARTED = "unstarted"
    UNSTEADY = "unsteady"
    UNSUPPORTED = "unsupported"


class BaseOperation(StrEnum):
    """The base of the enums of membership operations, which are named as in the clustered system's own manual.

    ``infinitive``, ``past``: the operation's verb in messages, which append a node's name.
    """

    infinitive: str
    past: str

    def __new__(cls, value: str, infinitive: str, past: str) -> BaseOperation:
        member = str.__new__(cls, value)
        member._value_, member.infinitive, member.past = value, infinitive, past
        return member


class Operation(BaseOperation):
    """The operations that any driver may use. A driver declares further operations in its ``DriverOptions``."""

    ADD_LEARNER = "add_learner", "add learner", "added learner"
    PROMOTE = "promote", "promote", "promoted"
    JOIN = "join", "join", "joined"
    ADD_REPLICA = "add_replica", "add replicas on", "added replicas on"
    REMOVE = "remove", "remove", "removed"
    FORGET = "forget", "forget", "forgot"


class Role(StrEnum):
    """The roles that reports interpret. A driver may use others. MEMBER is for systems whose members are all equal."""

    LEADER = "leader"
    VOTER = "voter"
    LEARNER = "learner"
    NON_VOTER = "non_voter"
    MEMBER = "member"
    REPLICA = "replica"


class NodeState(StrEnum):
    """The state of one node in one word. Every output uses these words.

    ``member``: runs, responds, and is a full member with all its links.
    ``joining``: on its way in: not ready and still within its time to start, or in the member list and catching up.
    ``apart``: runs, but is outside the cluster or lacks links.
    ``unreachable``: gives no answer, but may be running, for example because the members are still linked to it.
    ``down``: listed, not terminating, not in maintenance, and not running as far as the run can tell.
    ``unusable``: answers, but cannot be used, as with a wrong cookie.
    ``maintenance``: in maintenance, and not a working member that the source lists.
    ``leaving``: terminating, or a member that the source no longer lists.
    ``removed``: pruned by this run.
    ``guest``: a running member that no run has seen listed.
    ``kept``: an unlisted member that the policy protects, or that is outside its scope.
    ``unknown``: not queried yet.
    """

    MEMBER = "member"
    JOINING = "joining"
    APART = "apart"
    UNREACHABLE = "unreachable"
    DOWN = "down"
    UNUSABLE = "unusable"
    MAINTENANCE = "maintenance"
    LEAVING = "leaving"
    REMOVED = "removed"
    GUEST = "guest"
    KEPT = "kept"
    UNKNOWN = "unknown"


GOOD_STATES = (NodeState.MEMBER, NodeState.KEPT, NodeState.REMOVED)
"""The states of nodes that have no problem."""
FAULTY_STATES = (NodeState.APART, NodeState.UNREACHABLE, NodeState.DOWN, NodeState.UNUSABLE)
"""The states of nodes with which a cluster is never whole."""


class Verdict(StrEnum):
    """A topology's health in one word. If several verdicts apply, the one defined first is reported."""

    DISCOVERY_FAILED = "discovery_failed"
    NO_NODE_ANSWERS = "no_node_answers"
    EMPTY = "empty"
    PARTITIONED = "partitioned"
    NO_QUORUM = "no_quorum"
    SPLIT = "split"
    CHANGING = "changing"
    NOT_WHOLE = "not_whole"
    WHOLE = "whole"


VERDICTS = tuple(verdict.value for verdict in Verdict)
"""The verdicts as plain strings, for the choices of options and the labels of metrics."""
STATE_UNKNOWN = (Verdict.DISCOVERY_FAILED, Verdict.NO_NODE_ANSWERS)
"""The verdicts of runs that could not determine the state of the cluster."""
