# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The messages on a connection from the driver to an Erlang node.

``is_odd`` means that other nodes of the same source respond, so that the topology's options are right.
"""

from ..findings import Code
from .stages import UNREACHABLE, tls
from .template import Template

_SILENT = "{nodes} {nodes:does|do} not respond"
_MISNAMED = "{nodes} {nodes:runs under another name|run under other names}"
_CHECK_COOKIE = "Check that driver_config.cookie or cookie_file matches the node's cookie"
_EXPORT_FIRST = "Export any Mnesia or RabbitMQ data first, because they store it under the node name"
_SHARED = "{may_be_shared:?. If it is another application, add its basename to driver_config.other_applications}"
_RENAME = (
    "If it is the right node, {naming}{naming:!give it the listed name with RELEASE_NODE or -name. "
    f"{_EXPORT_FIRST}}}{_SHARED}"
)


def _unusable(code: Code, cause: str, remedy: str = "") -> Template:
    return Template(code, cause, remedy, headline="{nodes} cannot be queried")


def _lost(cause: str) -> Template:
    return Template(Code.CONNECTION_LOST, cause, headline=UNREACHABLE)


ERLANG = {
    # epmd and the port
    "epmd_closed": Template(
        Code.PORT_CLOSED,
        "connection refused at {evidence} (epmd)",
        "Check that the node is running{is_odd:!, and that driver_config.epmd_port is right}",
        headline=UNREACHABLE,
    ),
    "epmd_silent": Template(Code.UNRESPONSIVE, "epmd at {evidence} sent no reply in time", headline=_SILENT),
    "epmd_lost": _lost("epmd at {evidence} dropped the connection ({error})"),
    "not_epmd": _unusable(
        Code.WRONG_PROTOCOL, "the service at {evidence} is not epmd", "Check driver_config.epmd_port"
    ),
    "bad_epmd_list": _unusable(Code.WRONG_PROTOCOL, "the service at {evidence} is not epmd, or its reply is truncated"),
    "not_running": Template(
        Code.NOT_RUNNING,
        "{nodes:its host answers, but the node is|their hosts answer, but the nodes are} not running"
        "{registered:? (epmd lists only {registered})}",
        "{is_mesh:?Start {nodes:it|them}, or remove {nodes:it|them} from the source}{is_mesh:!Check the node's log}"
        "{may_be_misnamed:?. If the listed name is wrong, correct config.node_basename}" + _SHARED,
        headline="{nodes} {nodes:is|are} down",
    ),
    "port_closed_but_running": Template(
        Code.PORT_CLOSED,
        "connection refused at {evidence}, although epmd lists the node",
        "Check the firewall, and whether inet_dist_use_interface has another address. For IPv6, start the node with "
        "-proto_dist inet6_tcp (RabbitMQ: in RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS and RABBITMQ_CTL_ERL_ARGS)",
        headline=UNREACHABLE,
    ),
    "forward_failed": Template(
        Code.PORT_FORWARD_FAILED, "the port-forward to {evidence} failed ({error})", headline=UNREACHABLE
    ),
    # The protocol
    "amqp_port": _unusable(Code.WRONG_PROTOCOL, "{evidence} is an AMQP port", "Use the node's distribution port"),
    "other_protocol": _unusable(
        Code.WRONG_PROTOCOL,
        "{evidence} does not use the distribution protocol of Erlang/OTP 25 or newer (it sent {got})",
        "Check the address and the port",
    ),
    "message_too_long": _unusable(
        Code.WRONG_PROTOCOL, "{evidence} sent {size} bytes at once, and the limit is {limit}"
    ),
    "invalid_message": _unusable(Code.BAD_REPLY, "{evidence} sent an invalid message ({error})"),
    "invalid_answer": _unusable(Code.BAD_REPLY, "the node's answer to {query} is malformed ({evidence})"),
    "call_failed": _unusable(Code.REQUEST_REFUSED, "{evidence}"),
    "timeout": Template(
        Code.UNRESPONSIVE,
        "{evidence} {is_silent:?sent no data and }did not {task} within {seconds:g} s",
        "{may_lack_tls:?Check that the node uses TLS}",
        headline=_SILENT,
    ),
    "closed": _lost("the connection to {evidence} was closed{in_handshake:? during the handshake}"),
    "stopped": _lost("the node at {evidence} stopped during the handshake"),
    "stopped_in_boot": _lost("{evidence} stopped responding while it was booting"),
    "not_connected": _lost("the driver has no connection to {evidence}"),
    # TLS
    "invalid_server_name": tls("{evidence} is not a valid TLS server name"),
    "certificate_for_other_host": tls(
        "the certificate is for {evidence}, not for the host in the node name",
        "Issue one for that host, or set driver_config.tls.check_hostname to false",
    ),
    # The login
    "wrong_cookie": Template(
        Code.LOGIN_FAILED,
        "{nodes:!cookie rejected by {evidence}}",
        "{is_odd:?Other nodes accept the one in driver_config, so correct it on the node}{is_odd:!"
        + _CHECK_COOKIE
        + "}",
        headline="{nodes} {is_odd:?{nodes:has|have} the wrong cookie}{is_odd:!rejected the cookie}",
    ),
    "unquoted_cookie": Template(
        Code.LOGIN_FAILED,
        "driver_config.cookie looks like a number or a boolean, which YAML may have changed",
        "Quote it",
        headline="{nodes} rejected the cookie",
    ),
    "invalid_cookie": _unusable(
        Code.LOGIN_FAILED, "the cookie has characters outside Latin-1", "Check driver_config.cookie"
    ),
    "own_name_in_use": _unusable(
        Code.REQUEST_REFUSED,
        "{evidence} is already connected to a node with the driver's name {own_name}",
        "Choose another driver_config.node_name",
    ),
    "not_allowed": _unusable(
        Code.REQUEST_REFUSED,
        "{evidence} allows only certain node names, or runs an OTP older than 25 (not_allowed)",
        "If the node calls net_kernel:allow/1, add the host '{own_host}' to that list",
    ),
    # The identity. The evidence is the name that was found.
    "invalid_name": _unusable(Code.WRONG_IDENTITY, "{evidence} is not a node name such as app@10.0.0.1"),
    "other_name": Template(
        Code.WRONG_IDENTITY,
        "the node at that address is named {evidence}",
        "Correct the name or the address in the source" + _SHARED,
        headline=_MISNAMED,
    ),
    "misnamed": Template(Code.WRONG_IDENTITY, "the node at that address is named {evidence}", _RENAME, None, _MISNAMED),
    "other_basename": Template(
        Code.NOT_RUNNING, "the node there is called {found}@…, not {listed}@…", _RENAME, None, "{nodes} cannot be found"
    ),
    "local_name": Template(
        Code.WRONG_IDENTITY,
        "the node is named {evidence}, which other machines cannot reach",
        f"Restart it with the listed name (-name or -sname, RELEASE_NODE, RABBITMQ_NODENAME). {_EXPORT_FIRST}{_SHARED}",
        headline=_MISNAMED,
    ),
}
