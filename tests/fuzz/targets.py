# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fuzz targets, one for each decoder of untrusted bytes.

A target accepts any bytes and returns whether the decoder accepted them. It catches only the decoder's own error, so
any other exception fails the test.
"""

import json
from collections.abc import Callable

import dns.message
import dns.rdatatype
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.erlang.view import ConnectionsAndSettingsQuery
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd import replies as etcd_answers
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.exec import output
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist import decoder, epmd
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.calls import PendingCalls
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.handshake import Handshake
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.terms import TermError
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes import resources, stream
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import ClusterError
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies import dns as dns_strategy
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies import dns_srv, erlang_hosts
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies import rancher as _rancher_parse
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.common import nameservers, resolver
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.gossip import packet
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.kubernetes import merge
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.kubernetes import parse as _kubernetes_parse

from tests.harness.dns.wire import parse_response

type Target = Callable[[bytes], bool]

SECRET = "a-secret-of-the-tests"
_DESIRED = frozenset({"app@10.0.0.1", "app@10.0.0.2"})
_MAX_NODES = 2000
_MAX_LINE_BYTES = 4096
_CHUNK = 100
_QUERIES = [
    dns.message.make_query(f"{name}.example.test", rdtype, id=0)
    for name in ("app", "_app._tcp", "alias", "elsewhere")
    for rdtype in ("A", "AAAA", "SRV")
]


def term(data: bytes) -> bool:
    try:
        decoder.decode(data)
    except TermError:
        return False
    return True


def view(data: bytes) -> bool:
    """Fuzz the parser of a member's reply to the query for its view."""
    try:
        ConnectionsAndSettingsQuery(_DESIRED, 1.0).parse_member_state(decoder.decode(data))
    except TermError, ClusterError:
        return False
    return True


def message(data: bytes) -> bool:
    """Fuzz the parser of one frame on an established distribution connection."""
    try:
        PendingCalls("me@127.0.0.1", 4, "app@10.0.0.1 (10.0.0.1:9100)").deliver_reply(data)
    except TermError:
        return False
    return True


def handshake(data: bytes) -> bool:
    """Fuzz the distribution handshake. The data is the peer's frames, each preceded by a two-byte length."""
    talk = Handshake("app@10.0.0.1", "app@10.0.0.1 (10.0.0.1:9100)", "a-cookie", "driver@127.0.0.1")
    talk.start()
    frames = 0
    while len(data) >= 2:
        size = int.from_bytes(data[:2], "big")
        frame, data = data[2 : 2 + size], data[2 + size :]
        try:
            talk.handle_frame(frame)
        except ClusterError:
            # A recorded acknowledgement is valid only for the recorded challenge.
            return frames == 2
        frames += 1
    return frames > 0


def epmd_port(data: bytes) -> bool:
    return epmd._is_complete_port_response(data) and bool(epmd._parse_port(data, b"app"))


def epmd_names(data: bytes) -> bool:
    return epmd._parse_names(data) is not None


def gossip_plain(data: bytes) -> bool:
    return _names_a_node(packet.build_packet_parser(None), data)


def gossip_encrypted(data: bytes) -> bool:
    return _names_a_node(packet.build_packet_parser(SECRET), data)


def _names_a_node(read: packet.PacketParser, data: bytes) -> bool:
    try:
        read(data)
    except packet.UnreadablePacketError:
        return False
    return True


def dns_answer(data: bytes) -> bool:
    return any(_answers(query, data) for query in _QUERIES)


def _answers(query: dns.message.Message, data: bytes) -> bool:
    try:
        answer = resolver.parse_dns_response(parse_response(query, data))
    except nameservers.NameserverError:
        return False
    if not isinstance(answer, resolver.RecordsAnswer):
        return True
    if query.question[0].rdtype == dns.rdatatype.SRV:
        dns_srv.nodes_from_srv_records("app", answer)
    else:
        dns_strategy.nodes_from_addresses("app", answer.records)
    return True


def kubernetes_pods(data: bytes) -> bool:
    return _kubernetes("pods", data)


def kubernetes_endpoint_slices(data: bytes) -> bool:
    return _kubernetes("endpoint_slices", data)


def kubernetes_endpoints(data: bytes) -> bool:
    return _kubernetes("endpoints", data)


def _kubernetes(lookup: str, data: bytes) -> bool:
    payload = _json(data)
    try:
        items, _token = resources.parse_list_page(payload, resources.RESOURCES[lookup])
    except ClusterError:
        return False
    for mode in ("ip", "dns", "hostname"):
        naming = _kubernetes_parse.NodeNamingRules("app", mode, "cluster.local", "chat")
        nodes, _problems = merge.merge_pages([_kubernetes_parse.parse_page(lookup, items, naming)])
        assert len(nodes) <= _MAX_NODES
    return True


def kubernetes_watch(data: bytes) -> bool:
    """Fuzz the watch decoder with a stream that is split into chunks."""
    decoder = stream.WatchDecoder(_MAX_LINE_BYTES)
    try:
        for start in range(0, len(data), _CHUNK):
            for event in decoder.decode_chunk(data[start : start + _CHUNK]):
                assert event.version.isprintable()
                assert isinstance(event.http_status_code, (int, type(None)))
    except stream.InvalidStreamError:
        return False
    return True


def etcd_status(data: bytes) -> bool:
    return _etcd(etcd_answers.parse_status, data)


def etcd_members(data: bytes) -> bool:
    return _etcd(etcd_answers.parse_member_list, data)


def etcd_alarms(data: bytes) -> bool:
    return _etcd(etcd_answers.parse_alarms, data)


def _etcd(read: Callable[[dict[str, object]], object], data: bytes) -> bool:
    answer = _json(data)
    try:
        return isinstance(answer, dict) and bool(read(answer))
    except ValueError, KeyError:
        return False


def rancher(data: bytes) -> bool:
    try:
        _rancher_parse.parse_service("app", _json(data))
    except ClusterError:
        return False
    return True


def hosts_file(data: bytes) -> bool:
    try:
        erlang_hosts.parse_hosts_text(data.decode("latin-1"))
    except ClusterError:
        return False
    return True


def exec_lines(data: bytes) -> bool:
    return _exec(data, {"format": "lines", "path": None, "down_path": None, "unsettled_path": None})


def exec_json(data: bytes) -> bool:
    paths = {"path": "members[*].name", "down_path": "members[?status=='failed'].name", "unsettled_path": None}
    return _exec(data, {"format": "json", **paths})


def _exec(data: bytes, driver_config: dict[str, object]) -> bool:
    read = output.build_output_parser(driver_config)
    try:
        read(data)
    except ClusterError:
        return False
    return True


def _json(data: bytes) -> object:
    try:
        return json.loads(data)
    except ValueError, RecursionError:
        return None


TARGETS: dict[str, Target] = {
    target.__name__: target
    for target in (
        term,
        view,
        message,
        handshake,
        epmd_port,
        epmd_names,
        gossip_plain,
        gossip_encrypted,
        dns_answer,
        kubernetes_pods,
        kubernetes_endpoint_slices,
        kubernetes_endpoints,
        kubernetes_watch,
        etcd_status,
        etcd_members,
        etcd_alarms,
        rancher,
        hosts_file,
        exec_lines,
        exec_json,
    )
}
