# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A finding, which is a problem that a run reports, and the catalogue of its codes.

Code reads a finding's fields, never its message. The codes are public, and troubleshooting.rst has an entry for each.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field, fields, replace
from enum import StrEnum
from typing import Any, Self

from .reasons import Reason
lazy from .messages.catalogue import find_template
lazy from .messages.renderer import PLAIN

type Fact = str | float | bool | tuple[str, ...] | None

TABLE_BLOCKER = frozendict(is_table_blocker=True)
"""The facts of a member table's blocker. It is a fault and refuses steps, and an output prints its text only once."""


class Code(StrEnum):
    """The kind of a finding. ``summary`` is the cause of a finding that gives only evidence."""

    summary: str

    def __new__(cls, value: str, summary: str = "") -> Code:
        member = str.__new__(cls, value)
        member._value_, member.summary = value, summary
        return member

    # A node gave no answer.
    UNREACHABLE = "unreachable", "the node cannot be reached"
    NAME_NOT_RESOLVED = "name_not_resolved", "the host name does not resolve"
    NO_ROUTE = "no_route", "there is no route to the host"
    CONNECT_TIMEOUT = "connect_timeout", "the connection timed out"
    PORT_CLOSED = "port_closed", "nothing listens on the port"
    PORT_FORWARD_FAILED = "port_forward_failed", "the port-forward failed"
    NOT_RUNNING = "not_running", "the server is not running"
    UNRESPONSIVE = "unresponsive", "the node did not respond in time"
    CONNECTION_LOST = "connection_lost", "the node closed the connection"
    COMMAND_FAILED = "command_failed", "the command failed"

    # A node answered, or may answer, and still cannot be used.
    TLS_FAILED = "tls_failed", "TLS failed"
    LOGIN_FAILED = "login_failed", "the node rejected the login"
    WRONG_PROTOCOL = "wrong_protocol", "the port serves another protocol"
    WRONG_PORT = "wrong_port", "the port serves other members, not clients"
    UNSUPPORTED_SERVER = "unsupported_server", "the server cannot be a member"
    WRONG_IDENTITY = "wrong_identity", "the node has another name than in the source"
    FOREIGN_NODE = "foreign_node", "the node belongs to another cluster"
    FOUNDED_CLUSTER = "founded_cluster", "the node has founded a cluster of its own"
    CONFIGURATION_LOST = "configuration_lost", "the node has data and no cluster configuration"
    NO_MEMBER_LIST = "no_member_list", "the node has no usable member list"
    REQUEST_REFUSED = "request_refused", "the node refused a request"
    BAD_REPLY = "bad_reply", "the node's reply is not valid"
    NOT_QUERIED = "not_queried", "the node was not queried"

    # A step did not end as planned.
    STEP_FAILED = "step_failed", "the step failed"
    PEER_UNREACHABLE = "peer_unreachable", "the member cannot reach the node"
    STEP_PENDING = "step_pending"
    STEP_UNKNOWN = "step_unknown"
    STEP_CANCELLED = "step_cancelled"
    STEP_DID_HARM = "step_did_harm", "a step made the cluster worse"
    HARM_SUSPECTED = "harm_suspected"
    NODE_RETURNS = "node_returns"
    NODE_REJOINED = "node_rejoined"
    LOSS_ACCEPTED = "loss_accepted"
    PREPARATION = "preparation"

    # The cluster as a whole.
    APART = "apart"
    CLUSTER_FAULT = "cluster_fault"
    CLUSTER_RISK = "cluster_risk"
    FORMER_MEMBERS = "former_members"
    GUESTS = "guests"
    OLD_SIDE_LINKED = "old_side_linked"
    UNTESTED_VERSION = "untested_version"
    CHECK_SKIPPED = "check_skipped"
    OPTION_STALE = "option_stale"
    PENDING_RESTART = "pending_restart"

    # The source.
    DISCOVERY_FAILED = "discovery_failed", "the source could not be read"
    DISCOVERY_PARTIAL = "discovery_partial"
    DISCOVERY_LIMITED = "discovery_limited"
    PRUNE_UNCONFIRMED = "prune_unconfirmed"

    # The options and the stored state.
    OPTION_IGNORED = "option_ignored"
    BUSY = "busy"
    SCHEDULE_BEHIND = "schedule_behind"
    SCHEDULE_FAILING = "schedule_failing", "the schedule fails or is blocked"
    SCHEDULE_OVERDUE = "schedule_overdue", "the schedule has stopped running"
    STATE_UNUSABLE = "state_unusable", "the stored state cannot be used"
    STATE_UNAVAILABLE = "state_unavailable"
    STATE_RESET = "state_reset"
    STATE_NOT_SHARED = "state_not_shared"
    EVENTS_WAITING = "events_waiting"
    EVENTS_DROPPED = "events_dropped"
    LOG_NOT_WRITTEN = "log_not_written"

    # A maintenance.
    STOP_RISK = "stop_risk"
    FORCED = "forced"


NO_ANSWER_CODES = frozenset(
    {
        Code.UNREACHABLE,
        Code.NAME_NOT_RESOLVED,
        Code.NO_ROUTE,
        Code.CONNECT_TIMEOUT,
        Code.PORT_CLOSED,
        Code.PORT_FORWARD_FAILED,
        Code.NOT_RUNNING,
        Code.UNRESPONSIVE,
        Code.CONNECTION_LOST,
        Code.COMMAND_FAILED,
    }
)
"""The codes of nodes that gave no answer."""
OUTSIDE_CODES = frozenset({Code.FOREIGN_NODE, Code.FOUNDED_CLUSTER, Code.CONFIGURATION_LOST})
"""The codes of nodes that were queried, and turned out not to be in the cluster."""
SCHEDULE_CODES = frozenset({Code.SCHEDULE_FAILING, Code.SCHEDULE_OVERDUE})
"""The codes that show that the schedule does not heal the cluster."""
NODE_CODES = NO_ANSWER_CODES | {
    *OUTSIDE_CODES,
    Code.TLS_FAILED,
    Code.LOGIN_FAILED,
    Code.WRONG_PROTOCOL,
    Code.WRONG_PORT,
    Code.UNSUPPORTED_SERVER,
    Code.WRONG_IDENTITY,
    Code.NO_MEMBER_LIST,
    Code.REQUEST_REFUSED,
    Code.BAD_REPLY,
    Code.NOT_QUERIED,
}
"""The codes of all nodes that could not be queried. A failed step may also have one of these codes."""


@dataclass(frozen=True)
class Finding:
    """One problem, with its cause and its remedy.

    Findings that differ only in ``nodes`` and ``evidence`` are reported together. So a node's own name or address
    belongs in ``evidence``, not in ``cause`` or ``remedy``.

    ``cause``: what is wrong. It may be empty if the code and the evidence say it all.
    ``code``: the kind of problem. The code of a refused step is its reason.
    ``remedy``: what the operator can do.
    ``evidence``: what was observed, such as an address and the error of a connection to it.
    ``nodes``: the nodes that have the problem. The run fills this in for an unreachable node and for a step.
    ``observer``: the member that saw the problem, or that made the step. None means the host that runs the module.
    ``action``, ``operation``: the step that was refused or did not finish, if any.
    ``is_fatal``: the run fails with this finding, so the error message has it and no warning repeats it.
    ``template``, ``facts``: the key of the message in ``messages/catalogue.py``, and the values that it shows. Such a
    finding comes from ``from_template``. Its ``remedy`` has only the advice that is added to the template's.
    """

    cause: str
    code: Code | Reason
    remedy: str = ""
    evidence: tuple[str, ...] = ()
    nodes: tuple[str, ...] = ()
    observer: str | None = None
    action: str | None = None
    operation: str | None = None
    is_fatal: bool = False
    template: str = field(default="", kw_only=True)
    facts: Mapping[str, Fact] = field(default=frozendict(), kw_only=True)

    @classmethod
    def from_template(cls, template: str, /, **values: Any) -> Self:
        """Create the finding that a template describes. A value that is not a field of the class is a fact."""
        own = {name: values.pop(name) for name in cls.__dataclass_fields__.keys() & values.keys()}
        own = {"cause": "", "code": find_template(template).code, **own}
        found = cls(**own, template=template, facts=frozendict(values))
        return replace(found, cause=PLAIN.cause(found))

    def with_facts(self, **facts: Fact) -> Self:
        """Return a copy of a finding that has a template, with further facts."""
        found = replace(self, facts=frozendict({**self.facts, **facts}))
        return replace(found, cause=PLAIN.cause(found))

    @classmethod
    def from_finding(cls, finding: Finding, **changes: Any) -> Self:
        """Copy a finding into this class, such as ``Failed.from_finding(error.finding)``."""
        return cls(**{**{one.name: getattr(finding, one.name) for one in fields(Finding)}, **changes})

    @property
    def is_table_blocker(self) -> bool:
        return "is_table_blocker" in self.facts

    @property
    def cause_or_summary(self) -> str:
        return self.cause or (self.code.summary if isinstance(self.code, Code) else "")

    @property
    def advice(self) -> str:
        """The whole remedy, including that of the template."""
        return PLAIN.remedy(self) if self.template else self.remedy

    @property
    def reason_without_advice(self) -> str:
        return PLAIN.cause(self) if self.template else replace(self, remedy="").reason

    @property
    def reason(self) -> str:
        """The evidence, the cause and the remedy as one text, to which a renderer adds the subject."""
        if self.template:
            return _join_clauses(PLAIN.cause(self), PLAIN.remedy(self))
        if len(self.evidence) > 1:
            return _join_clauses(f"{self.cause_or_summary} (for example, {self.evidence[0]})", self.remedy)
        return _join_clauses(*self.evidence, self.cause, self.remedy)


@dataclass(frozen=True)
class Refusal(Finding):
    """The finding that a step must not be taken. Its ``cause`` also says what clears it.

    ``doubted``: the entries of ``policy.accept_loss`` that would lift the refusal, and that a run may offer.
    """

    code: Reason
    doubted: tuple[str, ...] = ()


def findings_with_code(code: Code, *causes: str | None) -> tuple[Finding, ...]:
    """Return a finding for each cause that is not empty."""
    return tuple(Finding(cause, code) for cause in causes if cause)


def fault_if(cause: str) -> Finding | None:
    """Return the finding that the cluster has this fault, or None if the cause is empty."""
    return Finding(cause, Code.CLUSTER_FAULT) if cause else None


def _join_clauses(*clauses: str) -> str:
    """Join clauses with colons. A clause that starts with a capital letter is a sentence of its own."""
    text = ""
    for clause in filter(None, clauses):
        text += f"{'. ' if clause[0].isupper() else ': '}{clause}" if text else clause
    return text
