# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The messages on the links of a mesh: paths between nodes, refused connects, and steps that failed."""

from ..findings import Code
from ..reasons import Reason
from .template import Template

_FROM, _TO = "{sources:nodes}", "{targets:?{targets:nodes}}{targets:!{nodes}}"
_ON_PORT = "{ports:? on {ports:port|ports} {ports}}"
_CHECK_LISTENER = "Unless the node is stopping, check the address that it listens on, and firewalls"
_NOT_CONNECTED = "{nodes} could not be connected"
_NOT_DISCONNECTED = "{nodes} could not be disconnected"
_WAITS = "{nodes} cannot be connected yet"
_NO_REJOIN = "{nodes} cannot rejoin"


def _path(code: Code, cause: str, remedy: str) -> Template:
    """Return the message on the paths from ``sources`` to ``targets``, or else to the finding's nodes."""
    return Template(code, cause + "{others:?. Other paths fail too: {others}}", remedy)


def _failure(headline: str, cause: str, remedy: str = "") -> Template:
    return Template(Code.STEP_FAILED, cause, remedy, headline=headline)


LINKS = {
    # The test of paths
    "blocked": _path(
        Code.CONNECT_TIMEOUT,
        f"{_FROM} cannot reach {_TO}{_ON_PORT}",
        "Check {may_be_down:?whether the host is down, and then }routes and firewalls",
    ),
    "port_closed": _path(
        Code.PORT_CLOSED, f"{_FROM} cannot reach {_TO}{_ON_PORT}: connection refused", _CHECK_LISTENER
    ),
    "not_in_epmd": _path(Code.PORT_CLOSED, f"{_FROM} cannot look up {_TO} in epmd{_ON_PORT}", _CHECK_LISTENER),
    "name_not_resolved": _path(
        Code.NAME_NOT_RESOLVED,
        f"{_FROM} cannot resolve the host name of {_TO}{{is_timeout:?: DNS does not reply}}",
        f"Check DNS and the hosts file on {_FROM}",
    ),
    "target_stopped": _path(
        Code.UNREACHABLE,
        f"{_FROM} cannot reach {_TO}, which just stopped responding to this machine too",
        "If that was planned, no action is needed",
    ),
    "mixed_names": _path(
        Code.WRONG_IDENTITY,
        f"{_FROM} ({{own}} name) cannot connect to {_TO} ({{other}} name)",
        "Give all nodes -name with a full domain name or an IP address, or all -sname with a host that has no dot. "
        "Rename the node without data, because Mnesia and RabbitMQ store it under the node name",
    ),
    "other_node": _path(
        Code.WRONG_IDENTITY,
        f"the host name of {_TO} leads {_FROM} to another node, {{found}}",
        f"Check DNS and the hosts file on {_FROM}",
    ),
    "no_handshake": _path(Code.UNRESPONSIVE, f"the handshake from {_FROM} to {_TO} gets no reply", ""),
    "tls_failed": _path(
        Code.TLS_FAILED,
        f"TLS from {_FROM} to {_TO} fails ({{alert}})",
        "In each node's ssl_dist_optfile, check that it trusts the other's CA, and that its certificate is valid for "
        "the host in its name",
    ),
    "certificate_for_other_host": _path(
        Code.TLS_FAILED,
        f"TLS from {_FROM} to {_TO} fails: the certificate does not name the host",
        "Give each node a certificate with the host of its name as a subject alternative name (an IP address as both "
        "DNS and IP), and restart the nodes"
        "{ignores_option:?. This OTP release checks the host even if server_name_indication is disabled}",
    ),
    "own_cookie": _path(
        Code.LOGIN_FAILED,
        f"a different cookie is set on {_FROM} for {_TO} (erlang:set_cookie/2 or -setcookie)",
        "Remove that cookie, or set the same one on both nodes",
    ),
    "no_login": _path(
        Code.LOGIN_FAILED,
        f"{_FROM} cannot open a new link to {_TO}, whose old links still work"
        "{is_rejected:?: cookie rejected}{is_timeout:?: the handshake gets no reply}{alert:?: TLS fails ({alert})}",
        f"Restart {_TO}{{is_rejected:?, or set the cluster's cookie there again}}"
        "{alert:? with a valid certificate, unless the other node's is at fault}",
    ),
    # Refusals
    "no_member": Template(Reason.NO_ANSWER, "no member responds", headline=_WAITS),
    "frozen": Template(Reason.NO_ANSWER, "the node accepts connections, but does not respond", headline=_WAITS),
    "not_queried": Template(Reason.NO_ANSWER, "the node has not responded yet", headline=_WAITS),
    "may_be_member": Template(
        Reason.NO_ANSWER,
        "a node that does not respond may be a member, whose data a custom connect would erase",
        headline=_WAITS,
    ),
    "may_be_cluster": Template(
        Reason.NO_ANSWER,
        "{unread:nodes} may be the cluster, and a custom connect waits until a member responds",
        headline=_WAITS,
    ),
    "silent_members": Template(
        Reason.NO_ANSWER,
        "the members get no reply from {silent:nodes}. This clears with a reply, or after their tick time",
        headline="{nodes} cannot be disconnected yet",
    ),
    "member_busy": Template(
        Reason.UNSTEADY, "{process} on {member:nodes} is busy or hung. No member is disconnected until it responds"
    ),
    "link_unfinished": Template(Reason.UNSTEADY, "{member:nodes} has not finished adding or dropping {nodes}"),
    "partly_linked": Template(
        Reason.UNSTEADY,
        "the node does not respond, and is not linked to {lacking:nodes}",
        "Restore access to it, or restart it",
        headline=_NO_REJOIN,
    ),
    "too_many_rejoins": Template(
        Reason.UNSTEADY,
        "{count} of {total} connected nodes lack links, too many to rejoin safely",
        "If this persists, check the network between the members",
        headline=_NO_REJOIN,
    ),
    "rejoined_recently": Template(
        Reason.UNSTEADY,
        "{member:nodes} rejoined within the last {window}, and links are missing again. The next attempt waits for "
        "that time to pass",
        "Check that the members have the same cookie, and accept each other",
        headline=_NO_REJOIN,
    ),
    # Steps that failed
    "unreachable_from_both": Template(
        Code.PEER_UNREACHABLE, "{member:nodes} could not reach {nodes}, and neither could this machine: {summary}"
    ),
    "no_cause_found": Template(
        Code.PEER_UNREACHABLE,
        "{member:nodes} could not reach {nodes}, and a test between them found no cause",
        "Read the logs of both nodes. One may restrict its peers with net_kernel:allow/1",
    ),
    "member_stopped": _failure(_NOT_CONNECTED, "{member:nodes} has stopped responding ({error})"),
    "not_distributed": _failure(_NOT_CONNECTED, "Erlang distribution is not running on {member:nodes}"),
    "invalid_results": _failure(_NOT_CONNECTED, "{member:nodes} did not return one result for each node"),
    "connect_false": _failure(
        _NOT_CONNECTED, "the connect function returned false, and a test between the nodes found no cause"
    ),
    "connect_invalid": _failure(_NOT_CONNECTED, "the connect function returned neither true nor ok"),
    "no_function": Template(
        Code.STEP_FAILED, "{member:nodes} has no function {call} (option `{option}`)", needs_subject=True
    ),
    "cookie_lost": _failure(_NOT_CONNECTED, "{member:nodes} is fenced, and has lost its original cookie", "Restart it"),
    "not_fenced": _failure(_NOT_DISCONNECTED, "the fence could not change all of the node's cookies, and was undone"),
    "not_synchronised": _failure(
        _NOT_DISCONNECTED, "`global` did not synchronise on all members within {seconds:g} s, so nothing was changed"
    ),
}
