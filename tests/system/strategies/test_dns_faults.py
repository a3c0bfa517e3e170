# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A failing nameserver never gives a complete discovery, so it can never cause members to be removed."""

import io
import struct
from collections.abc import Mapping

import dns.flags
import dns.message
import dns.rrset
import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_source
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import COMPLETE, FAILED, PARTIAL, Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.common import nameservers
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.registry import discover

from tests.harness.clock import within
from tests.harness.dns import faults
from tests.harness.dns.faults import Fault, faulty_nameserver
from tests.harness.dns.nameserver import nameserver
from tests.harness.messages import mentions

APP = "app.example.test"
ONE_RECORD_EACH = {"A": ["127.0.8.1"], "AAAA": ["::1"], "SRV": ["0 0 1 a.test."]}


# Timeouts in seconds: if an answer is expected (long, for a busy machine), if none is, and if only some queries get
# one.
LONG_TIMEOUT, SHORT_TIMEOUT, MEDIUM_TIMEOUT = 30, 0.3, 2
# Invalid UDP responses are skipped until the timeout, because any host can send them.
SKIPPED_RESPONSES = (faults.garbage, faults.wrong_id, faults.wrong_question, faults.cut_in_half)


def read(config: Mapping[str, object], strategy: str = "dns", attempt: int = 0) -> Discovery:
    config = {"query": APP, "node_basename": "app", "timeout": LONG_TIMEOUT, **config}
    return discover(parse_source({"topology": "chat", "strategy": strategy, "config": config}), attempt)


@pytest.fixture
def late_resends(monkeypatch: pytest.MonkeyPatch) -> None:
    """Keep a slow response from causing another query, for tests that count queries."""
    monkeypatch.setattr(nameservers, "_RESEND_AFTER", LONG_TIMEOUT)


def timeout_of(fault: Fault) -> float:
    return MEDIUM_TIMEOUT if fault in (faults.silence, *SKIPPED_RESPONSES) else LONG_TIMEOUT


@pytest.mark.parametrize("strategy", ["dns", "dns_srv"])
@pytest.mark.parametrize("tcp", [False, True], ids=["UDP", "TCP"])
@pytest.mark.parametrize(
    ("fault", "reason"),
    [
        (faults.silence, "no answer in"),
        (faults.garbage, "not a DNS message"),
        (faults.wrong_id, "does not match the query"),
        (faults.wrong_question, "does not match the query"),
        (faults.cut_in_half, "not a DNS message"),
        (faults.truncated, "truncated even over TCP"),
        (faults.rcode("SERVFAIL"), "SERVFAIL: "),
        (faults.rcode("NXDOMAIN"), "NXDOMAIN: "),
        (faults.rcode("REFUSED"), "REFUSED: "),
        (faults.rcode("FORMERR"), "FORMERR: "),
        (faults.records({}, flags=0), "recursive nameserver"),
        (faults.stale(faults.records(ONE_RECORD_EACH)), "has expired"),
    ],
    ids=lambda value: "" if callable(value) else value.strip(": ").replace(" ", "_"),
)
def test_faulty_dns_response_fails_the_discovery_and_the_cause_is_reported(
    fault: Fault, reason: str, tcp: bool, strategy: str
) -> None:
    with faulty_nameserver(fault) as ns:
        timeout = SHORT_TIMEOUT if fault is faults.silence else timeout_of(fault)
        found = read({**ns.config, "tcp": tcp, "timeout": timeout}, strategy)
    assert (found.status, found.nodes) == (FAILED, ())
    assert found.reasons[0].startswith(f"DNS query {APP} {'SRV' if strategy == 'dns_srv' else 'A'}")
    for text in found.reasons:
        assert f" failed at nameserver {ns.spec}: " in text
        assert reason in text
    assert {transport for transport, _name, _rdtype in ns.queries} >= {"tcp" if tcp else "udp"}


@pytest.mark.parametrize("fault", [faults.silence, faults.garbage, faults.rcode("SERVFAIL"), faults.cut_in_half])
def test_a_truncated_answer_is_never_used_when_tcp_fails(fault: Fault) -> None:
    with faulty_nameserver(faults.by_transport(udp=faults.truncated, tcp=fault)) as ns:
        found = read({**ns.config, "timeout": timeout_of(fault)})
    assert (found.status, found.nodes) == (FAILED, ())
    assert ("tcp", f"{APP}.", "A") in ns.queries


@pytest.mark.parametrize("questions", [0, 1], ids=["no question", "question cut off"])
def test_response_that_is_truncated_to_its_header_is_repeated_over_tcp(questions: int) -> None:
    def header_only(query: dns.message.Message, transport: str) -> bytes:
        return struct.pack("!6H", query.id, dns.flags.QR | dns.flags.TC, questions, 0, 0, 0)

    with faulty_nameserver(faults.by_transport(udp=header_only, tcp=faults.records(ONE_RECORD_EACH))) as ns:
        found = read({**ns.config, "types": ["A"]})
    assert (found.status, found.names) == (COMPLETE, {"app@127.0.8.1"})


def test_truncated_dns_answer_fails_the_discovery_if_the_tcp_port_is_closed() -> None:
    with faulty_nameserver(faults.truncated, tcp=False) as ns:
        found = read(ns.config)
    assert (found.status, found.nodes) == (FAILED, ())
    assert mentions(found.reasons[0], "truncated", "TCP failed", "Connection refused", "open TCP port")


@pytest.mark.parametrize(
    "fault", [faults.silence, faults.garbage, faults.truncated, faults.rcode("SERVFAIL"), faults.rcode("NXDOMAIN")]
)
def test_failure_of_one_record_type_makes_the_discovery_partial(fault: Fault) -> None:
    with faulty_nameserver(faults.by_type(A=faults.records(ONE_RECORD_EACH), AAAA=fault)) as ns:
        found = read({**ns.config, "timeout": timeout_of(fault)})
    assert (found.status, found.names) == (PARTIAL, {"app@127.0.8.1"})
    assert len(found.reasons) == 1
    assert found.reasons[0].startswith(f"DNS query {APP} AAAA failed at nameserver {ns.spec}: ")


def test_discovery_fails_if_one_record_type_fails_and_the_other_is_empty() -> None:
    with faulty_nameserver(faults.by_type(A=faults.records({}), AAAA=faults.rcode("SERVFAIL"))) as ns:
        assert read(ns.config).status == FAILED


def test_null_address_from_a_dns_blocklist_fails_the_discovery() -> None:
    with faulty_nameserver(faults.records({"A": ["0.0.0.0"], "AAAA": ["::"]})) as ns:
        found = read(ns.config)
    assert (found.status, found.nodes) == (FAILED, ())
    assert "it is not a unicast address" in found.reasons[0]


@pytest.mark.parametrize(
    "fault", [faults.silence, faults.garbage, faults.wrong_id, faults.rcode("SERVFAIL"), faults.rcode("NXDOMAIN")]
)
def test_next_nameserver_is_queried_after_a_failure(fault: Fault) -> None:
    with faulty_nameserver(fault) as bad, nameserver({APP: ["127.0.8.1"]}) as good:
        found = read({"nameservers": [bad.spec, good.spec], "timeout": 2 * timeout_of(fault)})
    assert (found.status, found.names) == (COMPLETE, {"app@127.0.8.1"})
    assert bad.queries


def test_failure_message_lists_the_error_of_every_nameserver() -> None:
    with faulty_nameserver(faults.rcode("SERVFAIL")) as one, faulty_nameserver(faults.silence) as two:
        config = {"nameservers": [one.spec, two.spec], "types": ["A"], "timeout": MEDIUM_TIMEOUT}
        (reason,) = read(config).reasons
    assert f"nameserver {one.spec}: SERVFAIL: " in reason
    assert f"; nameserver {two.spec}: no answer" in reason


@pytest.mark.usefixtures("late_resends")
def test_first_nameserver_is_tried_after_the_last_one_fails() -> None:
    with faulty_nameserver(faults.records(ONE_RECORD_EACH)) as one, faulty_nameserver(faults.rcode("SERVFAIL")) as two:
        found = read({"nameservers": [one.spec, two.spec], "types": ["A"]}, attempt=1)
    assert found.status == COMPLETE
    # With EDNS and without it
    assert (len(one.queries), len(two.queries)) == (1, 2)


def test_dns_query_is_repeated_after_a_stale_cached_answer() -> None:
    """Unbound answers at once with ``serve-expired``, and fetches the records meanwhile."""
    fresh = faults.records({"A": ["127.0.8.2"]})
    old = faults.stale(faults.records(ONE_RECORD_EACH))
    with faulty_nameserver(lambda query, transport: (fresh if ns.queries[1:] else old)(query, transport)) as ns:
        found = read({**ns.config, "types": ["A"]})
    assert (found.status, found.names) == (COMPLETE, {"app@127.0.8.2"})


def test_lost_udp_dns_query_is_sent_again() -> None:
    queries: list[object] = []

    def loses_the_first(query: dns.message.Message, transport: str) -> bytes | dns.message.Message | None:
        queries.append(query)
        return faults.records(ONE_RECORD_EACH)(query, transport) if len(queries) > 1 else None

    with faulty_nameserver(loses_the_first) as ns:
        found = read({**ns.config, "types": ["A"]})
    assert (found.status, found.names) == (COMPLETE, {"app@127.0.8.1"})
    assert [transport for transport, _name, _rdtype in ns.queries] == ["udp", "udp"]


def test_valid_answer_after_an_invalid_packet_is_accepted() -> None:
    """Any host can send an invalid packet, so it must not block the real answer."""
    queries: list[object] = []

    def garbage_first(query: dns.message.Message, transport: str) -> bytes | dns.message.Message | None:
        queries.append(query)
        return (
            faults.records(ONE_RECORD_EACH)(query, transport) if len(queries) > 1 else faults.garbage(query, transport)
        )

    with faulty_nameserver(garbage_first) as ns:
        assert read({**ns.config, "types": ["A"]}).names == {"app@127.0.8.1"}


@pytest.mark.usefixtures("late_resends")
def test_endless_alias_chain_fails_after_16_queries() -> None:
    def next_alias(query: dns.message.Message, transport: str) -> dns.message.Message:
        response = dns.message.make_response(query)
        (question,) = query.question
        alias = [f"x{len(ns.queries)}.test."]
        response.answer.append(dns.rrset.from_text_list(question.name, 30, "IN", "CNAME", alias))
        return response

    with faulty_nameserver(next_alias) as ns:
        found = read({**ns.config, "types": ["A"]})
    assert found.status == FAILED
    assert "16 CNAMEs in a row" in found.reasons[0]
    assert len(ns.queries) == 16


def test_dns_timeout_is_shared_by_all_nameservers() -> None:
    with faulty_nameserver(faults.silence) as ns, within(0.5):
        found = read({"nameservers": [ns.spec] * 20, "timeout": 0.5})
    assert {reason.count(ns.spec) for reason in found.reasons} == {20}
    assert all("no answer in" in reason for reason in found.reasons)


def test_discovery_records_no_answer_for_a_failed_aaaa_query() -> None:
    with faulty_nameserver(faults.by_type(A=faults.records(ONE_RECORD_EACH), AAAA=faults.rcode("SERVFAIL"))) as ns:
        found = read(ns.config)
    assert [(one.question, one.server) for one in found.answers] == [(f"{APP} A", ns.spec)]


def test_cname_ttl_lowers_the_discovery_ttl_but_not_the_ttl_of_the_answer() -> None:
    def alias(query: dns.message.Message, transport: str) -> dns.message.Message:
        (question,) = query.question
        if question.name.to_text() != f"{APP}.":
            return faults.records(ONE_RECORD_EACH)(query, transport)
        response = dns.message.make_response(query)
        response.answer.append(dns.rrset.from_text(question.name, 7, "IN", "CNAME", "x.test."))
        return response

    with faulty_nameserver(alias) as ns:
        found = read({**ns.config, "types": ["A"]})
    assert found.names == {"app@127.0.8.1"}
    assert found.ttl == 7
    assert [(one.question, one.ttl) for one in found.answers] == [(f"{APP} A", 30.0)]


def test_ttl_of_an_empty_dns_answer_is_tracked_separately_from_record_ttls() -> None:
    fault = faults.records({})
    with faulty_nameserver(lambda query, transport: fault(query, transport)) as ns:
        (nothing,) = read({**ns.config, "types": ["A"]}).answers
        fault = faults.records(ONE_RECORD_EACH)
        (records,) = read({**ns.config, "types": ["A"]}).answers
    assert nothing.ttl > records.ttl
    assert nothing.question != records.question


@pytest.mark.parametrize(
    ("flags", "from_source"),
    [
        pytest.param(dns.flags.AA, True, id="the zone's own nameserver"),
        pytest.param(dns.flags.RA, False, id="a recursive one"),
        pytest.param(dns.flags.AA | dns.flags.RA, False, id="CoreDNS with what it has cached of a recursive one"),
    ],
)
def test_answer_counts_as_uncached_only_from_an_authoritative_non_recursive_server(
    flags: int, from_source: bool
) -> None:
    with faulty_nameserver(faults.records(ONE_RECORD_EACH, flags=flags)) as ns:
        found = read({**ns.config, "types": ["A"]})
    assert [one.from_source for one in found.answers] == [from_source]


def test_caching_resolver_returns_the_same_subset_of_records_until_the_ttl_expires() -> None:
    now = [0.0]
    addresses = [f"127.0.8.{number}" for number in range(1, 13)]
    fault = faults.cached(faults.samples(addresses, 8, seed=1), ttl=20, clock=lambda: now[0])
    with faulty_nameserver(fault) as ns:
        first = read(ns.config)
        now[0] = 19.9
        second = read(ns.config)
        now[0] = 20.0
        third = read(ns.config)
    assert (first.status, len(first.nodes)) == (COMPLETE, 8)
    assert first.nodes == second.nodes != third.nodes
    assert [[one.ttl for one in found.answers] for found in (first, second, third)] == [[20], [1], [20]]


@pytest.mark.parametrize("tcp", [False, True], ids=["UDP", "TCP"])
@pytest.mark.parametrize(
    "refusal",
    [
        *map(faults.rcode, ("FORMERR", "NOTIMP", "SERVFAIL", "BADVERS", "REFUSED")),
        faults.without_question("FORMERR"),
        faults.garbage,
        faults.cut_in_half,
        faults.wrong_question,
    ],
    ids=["FORMERR", "NOTIMP", "SERVFAIL", "BADVERS", "REFUSED", "header", "garbage", "half", "another"],
)
@pytest.mark.usefixtures("late_resends")
def test_query_is_repeated_without_edns_if_edns_is_rejected(refusal: Fault, tcp: bool) -> None:
    """The fallback costs one extra query within the same discovery."""
    with faulty_nameserver(faults.for_edns(refusal, faults.records(ONE_RECORD_EACH))) as ns:
        found = read({**ns.config, "types": ["A"], "tcp": tcp})
    assert (found.status, found.names) == (COMPLETE, {"app@127.0.8.1"})
    assert [transport for transport, _name, _rdtype in ns.queries] == ["tcp" if tcp else "udp"] * 2


def test_query_is_repeated_without_edns_if_edns_is_dropped() -> None:
    """The first timeout may be a lost datagram. The second is treated as a rejection of EDNS."""
    with faulty_nameserver(faults.for_edns(faults.silence, faults.records(ONE_RECORD_EACH))) as ns:
        found = read({**ns.config, "types": ["A"]})
    assert (found.status, found.names) == (COMPLETE, {"app@127.0.8.1"})
    assert len(ns.queries) == 3


@pytest.mark.usefixtures("late_resends")
def test_without_edns_a_truncated_answer_still_goes_to_tcp() -> None:
    """The TCP query omits EDNS from the start."""
    fault = faults.by_transport(udp=faults.truncated, tcp=faults.records({"A": ["127.0.8.1", "127.0.8.2"]}))
    with faulty_nameserver(faults.for_edns(faults.rcode("FORMERR"), fault)) as ns:
        found = read({**ns.config, "types": ["A"]})
    assert (found.status, len(found.nodes)) == (COMPLETE, 2)
    assert [transport for transport, _name, _rdtype in ns.queries] == ["udp", "udp", "tcp"]


@pytest.mark.parametrize(
    ("second", "reason"),
    [
        (faults.rcode("SERVFAIL"), "SERVFAIL: "),
        (faults.silence, "SERVFAIL: "),
        (faults.garbage, "SERVFAIL: "),
        (faults.rcode("NXDOMAIN"), "NXDOMAIN: "),
        (faults.truncated, "truncated even over TCP"),
    ],
    ids=["the same", "silence", "garbage", "NXDOMAIN", "truncated"],
)
def test_discovery_fails_if_the_retry_without_edns_also_fails(second: Fault, reason: str) -> None:
    with faulty_nameserver(faults.for_edns(faults.rcode("SERVFAIL"), second)) as ns:
        found = read({**ns.config, "types": ["A"], "timeout": timeout_of(second)})
    assert (found.status, found.nodes) == (FAILED, ())
    assert reason in found.reasons[0]


@pytest.mark.usefixtures("late_resends")
def test_nxdomain_is_not_retried_without_edns() -> None:
    with faulty_nameserver(faults.rcode("NXDOMAIN")) as ns:
        read({**ns.config, "types": ["A"]})
    assert len(ns.queries) == 1


@pytest.mark.parametrize(("answered", "denied"), [("A", "AAAA"), ("AAAA", "A")])
def test_nxdomain_for_only_one_record_type_suggests_the_types_option(answered: str, denied: str) -> None:
    fault = faults.by_type(**{answered: faults.records(ONE_RECORD_EACH), denied: faults.rcode("NXDOMAIN")})
    with faulty_nameserver(fault) as ns:
        found = read(ns.config)
        with_advice = read({**ns.config, "types": [answered]})
    assert (found.status, with_advice.status) == (PARTIAL, COMPLETE)
    assert found.names == with_advice.names
    (reason,) = found.reasons
    assert reason.startswith(f"DNS query {APP} {denied} failed at nameserver {ns.spec}: NXDOMAIN: ")
    assert reason.endswith(f"config.types to [{answered}]")


def test_nxdomain_error_names_another_nameserver_that_returned_records() -> None:
    with (
        faulty_nameserver(faults.rcode("NXDOMAIN")) as none,
        faulty_nameserver(faults.by_type(A=faults.records(ONE_RECORD_EACH), AAAA=faults.rcode("REFUSED"))) as one,
    ):
        found = read({"nameservers": [none.spec, one.spec]})
    assert found.status == PARTIAL
    assert f"nameserver {one.spec} returned A records" in found.reasons[0]


def test_nxdomain_error_does_not_suggest_the_types_option_if_no_type_has_records() -> None:
    """Following that advice would turn a failed discovery into an empty cluster."""
    with faulty_nameserver(faults.by_type(A=faults.records({}), AAAA=faults.rcode("NXDOMAIN"))) as ns:
        found = read(ns.config)
    assert found.status == FAILED
    assert "types" not in found.reasons[0]


@pytest.mark.parametrize(
    "fault", [faults.silence, faults.garbage, faults.rcode("REFUSED"), faults.records({}, flags=0)]
)
def test_service_with_one_address_is_discovered_even_if_the_ptr_check_fails(fault: Fault) -> None:
    by_type = faults.by_type(A=faults.records(ONE_RECORD_EACH), AAAA=faults.records({}), PTR=fault)
    with faulty_nameserver(by_type) as ns:
        service = {"service": "app.prod.svc.cluster.local", "node_basename": "app"}
        config = {**service, "timeout": timeout_of(fault), **ns.config}
        found = discover(parse_source({"topology": "chat", "strategy": "kubernetes_dns", "config": config}))
    assert (found.status, found.names) == (COMPLETE, {"app@127.0.8.1"})
    assert ("udp", "1.8.0.127.in-addr.arpa.", "PTR") in ns.queries


@pytest.mark.parametrize(
    ("in_udp", "has_tcp", "expected"),
    [(53, False, (COMPLETE, 53)), (54, True, (COMPLETE, 90)), (54, False, (PARTIAL, 54)), (80, True, (COMPLETE, 90))],
)
def test_nearly_full_udp_answer_is_not_taken_for_the_whole_list(in_udp, has_tcp, expected) -> None:
    """Consul cuts such an answer without the truncation flag. With 54 records, this one has over 900 bytes."""
    addresses = [f"127.0.8.{number}" for number in range(1, 91)]
    cut = faults.by_transport(udp=faults.records({"A": addresses[:in_udp]}), tcp=faults.records({"A": addresses}))
    with faulty_nameserver(cut, tcp=has_tcp) as server:
        found = read({**server.config, "types": ["A"]})
    assert (found.status, len(found.nodes)) == expected
    assert all(mentions(reason, "nearly full", "open TCP port") for reason in found.reasons)


def test_cut_answer_is_measured_as_it_was_sent() -> None:
    """Without name compression, these 30 records have over 900 bytes. With it, they would have about 500."""
    addresses = [f"127.0.8.{number}" for number in range(1, 91)]

    def uncompressed(query, transport):
        response = faults.records({"A": addresses[:30]})(query, transport)
        response.use_edns(False)
        (records,), response.answer, body = response.answer, [], io.BytesIO()
        records.to_wire(body)
        head = response.to_wire()
        return head[:6] + len(records).to_bytes(2, "big") + head[8:] + body.getvalue()

    with faulty_nameserver(faults.by_transport(udp=uncompressed, tcp=faults.records({"A": addresses}))) as server:
        found = read({**server.config, "types": ["A"]})
    assert (found.status, len(found.nodes)) == (COMPLETE, 90)
