# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A DNS resolver for discovery: no cache, no search list, and any doubtful response counts as a failure.

A query to a nameserver either returns records, possibly none (NOERROR without data, RFC 2308 section 2.2), or fails, in
which case the next nameserver is queried. NXDOMAIN is a failure: otherwise a zone that is not loaded yet, or a mistyped
name, would look like a cluster without members.

dnspython's search list handling is avoided: it stops at the first search domain in which the name exists, even without
an address, so that one wildcard record in an earlier domain would hide all members.
"""

import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any, NamedTuple

lazy import dns.exception
lazy import dns.flags
lazy import dns.message
lazy import dns.name
lazy import dns.rcode
lazy import dns.rdataclass
lazy import dns.rdatatype
lazy from dns.edns import EDECode
lazy from dns.message import Message
lazy from dns.name import Name
lazy from dns.rrset import RRset

from ..._io.threads import start_daemon_thread
from ..._model.errors import OptionError
from ..._model.nodes import Discovery, DnsAnswerMetadata, Node
from .nameservers import (
    Nameserver,
    NameserverError,
    choose_nameservers,
    is_nearly_full,
    query_nameserver,
    require_dnspython,
)

_OPTIONAL_TIMEOUT = 1.0
"""The timeout, in seconds, of an extra query whose failure does not fail the discovery."""
_CACHE_REFRESH_DELAY = 1.0
"""Seconds that a cache usually needs to refresh the records after it served a stale answer."""
_MAX_ALIASES = 16
_ALIAS_LOOP = f"{_MAX_ALIASES} CNAMEs in a row: the aliases form a loop"
_RCODE_ADVICE = {
    "NXDOMAIN": "the name does not exist; check its spelling and that it is fully qualified",
    "REFUSED": "the nameserver refuses this machine's queries; allow them, or name another in config.nameservers",
    "SERVFAIL": "the server could not resolve the name; check its log",
}


class SrvRecord(NamedTuple):
    """The data of an SRV record (RFC 2782)."""

    priority: int
    weight: int
    port: int
    target: str


@dataclass(frozen=True)
class RecordsAnswer:
    """The distinct DNS records of one type for a name. Names end with a dot, as in a zone file.

    ``addresses``: the IP addresses from the response's additional section, by lower-case host name, IPv4 first.
    ``ttl``: the lowest TTL in seconds among the records and the CNAMEs that lead to them.
    ``cache_ttl``: the lowest TTL without the CNAMEs. A cache may serve the records for this long, even if a CNAME
    expires sooner.
    ``doubt``: why the records may be incomplete, or empty.
    """

    records: tuple[Any, ...]
    addresses: Mapping[str, Sequence[str]] = field(default_factory=dict)
    ttl: int | None = None
    cache_ttl: int = 0
    doubt: str = ""


class CnameTarget(NamedTuple):
    """The final name of a CNAME chain, which needs another query because the response had no records for it.

    ``ttl``: the chain's lowest TTL in seconds.
    """

    target: str
    ttl: int


class NoSuchName(NameserverError):
    """The nameserver answered that the name does not exist. ``ttl``: the seconds for which that may be cached."""

    def __init__(self, text: str, ttl: int) -> None:
        super().__init__(text)
        self.ttl = ttl


class NameserverFailure(NamedTuple):
    """A nameserver that returned no usable answer, and its error."""

    server: Nameserver
    error: NameserverError


class DnsAnswerWithServerAndTime(NamedTuple):
    """A DNS answer with its server and arrival time (``time.monotonic``).

    ``from_source``: whether the server is authoritative for the zone, and not a cache.
    """

    answer: RecordsAnswer
    server: Nameserver
    at: float
    from_source: bool


@dataclass(frozen=True)
class QueryResult:
    """The result of querying a name for several record types: the answers by type, and why other types failed.

    ``is_name_missing``: whether a query failed after a nameserver answered that the name does not exist.
    """

    answers: Mapping[str, RecordsAnswer]
    reasons: tuple[str, ...]
    name: str = ""
    received: Mapping[str, DnsAnswerWithServerAndTime] = field(default_factory=dict)
    deadline: float = 0.0
    is_name_missing: bool = False

    def build_discovery(self, nodes: Sequence[Node], left_out: Sequence[str] = ()) -> Discovery:
        """Build a discovery from the nodes found in DNS.

        A failed query or a skipped record makes the discovery partial, or failed if no node was found.

        :param nodes: the nodes built from the records.
        :param left_out: the reasons why records were skipped.
        """
        doubts = (f"DNS query {self.name} {kind}: {one.doubt}" for kind, one in self.answers.items() if one.doubt)
        reasons = [*self.reasons, *doubts, *left_out]
        if reasons and not nodes:
            return Discovery.failed(reasons)
        discovery = Discovery.partial(nodes, reasons) if reasons else Discovery.complete(nodes)
        ttls = (answer.ttl for answer in self.answers.values() if answer.ttl is not None)
        return discovery.derive(ttl=min(ttls, default=None), answers=self._cacheable_answers())

    def send_follow_up_query(self, answered: str, query: str, rdtype: str, tcp: bool) -> tuple[Any, ...]:
        """Send a follow-up query to a nameserver that has already answered in this discovery.

        :param answered: a record type that was queried earlier. The query goes to the nameserver that answered it.
        :returns: the record data; empty if there is no answer within a second or by the discovery's deadline.
        """
        deadline = min(self.deadline, time.monotonic() + _OPTIONAL_TIMEOUT)
        try:
            received = _query_following_cnames(
                self.received[answered].server, dns.name.from_text(query), rdtype, deadline, tcp
            )
        except NameserverError:
            return ()
        return received.answer.records

    def _cacheable_answers(self) -> tuple[DnsAnswerMetadata, ...]:
        """List the answers that a DNS cache may keep serving, with their TTLs.

        An empty answer is listed only if all answers are empty: a cached "no AAAA records" is irrelevant if the nodes
        have A records.
        """
        holds_records = any(reply.answer.records for reply in self.received.values())
        what = "" if holds_records else ", no records"
        return tuple(
            DnsAnswerMetadata(
                f"{self.name} {rdtype}{what}",
                str(reply.server),
                reply.at,
                float(reply.answer.cache_ttl),
                reply.from_source,
            )
            for rdtype, reply in self.received.items()
            if reply.answer.records or not holds_records
        )


def query_records(
    config: Mapping[str, Any], attempt: int, option: str, query: str, types: Sequence[str]
) -> QueryResult:
    """Query a name for all given record types concurrently, within ``config.timeout`` seconds in total.

    :param option: the option that ``query`` came from, for error messages.
    :raises OptionError: the query is not a domain name, or a nameserver is not an address.
    :raises MissingLibraryError: dnspython is missing.
    """
    require_dnspython()
    try:
        name = dns.name.from_text(query)
    except (dns.exception.DNSException, UnicodeError) as error:
        raise OptionError(option, f"{query!r} is not a domain name: {error}") from error
    servers = choose_nameservers(config, attempt)
    deadline = time.monotonic() + config["timeout"]
    types = list(dict.fromkeys(types))
    queries = [partial(_query_servers, servers, name, rdtype, deadline, config["tcp"]) for rdtype in types]
    futures = list(map(start_daemon_thread, queries[1:]))  # starting a thread costs as much as a query
    results = [*(query() for query in queries[:1]), *(future.result() for future in futures)]
    received = {
        rdtype: result
        for rdtype, result in zip(types, results, strict=True)
        if isinstance(result, DnsAnswerWithServerAndTime)
    }
    failures = [one for result in results if not isinstance(result, DnsAnswerWithServerAndTime) for one in result]
    text = name.to_text(omit_final_dot=True)
    ttls = [one.error.ttl for one in failures if isinstance(one.error, NoSuchName)]
    if config.get("allow_empty") and not received and len(ttls) == len(failures):
        # Kubernetes and Consul drop the name of a service that is scaled to zero.
        empty = RecordsAnswer((), ttl=ttls[0], cache_ttl=ttls[0])
        denial = DnsAnswerWithServerAndTime(empty, failures[0].server, time.monotonic(), False)
        return QueryResult(dict.fromkeys(types, empty), (), text, dict.fromkeys(types, denial), deadline)
    causes: dict[str, list[str]] = {}
    for rdtype, result in zip(types, results, strict=True):
        if not isinstance(result, DnsAnswerWithServerAndTime):
            causes.setdefault(_describe_failures(rdtype, result, received), []).append(rdtype)
    return QueryResult(
        {rdtype: reply.answer for rdtype, reply in received.items()},
        tuple(f"DNS query {text} {', '.join(rdtypes)} failed at {cause}" for cause, rdtypes in causes.items()),
        text,
        received,
        deadline,
        bool(ttls),
    )


def _describe_failures(
    rdtype: str, failures: Sequence[NameserverFailure], received: Mapping[str, DnsAnswerWithServerAndTime]
) -> str:
    """Describe each error once, with the nameservers that gave it."""
    servers: dict[str, list[str]] = {}
    for failure in failures:
        servers.setdefault(_describe_failure(rdtype, failure, received), []).append(str(failure.server))
    return "; ".join(f"nameserver {', '.join(names)}: {error}" for error, names in servers.items())


def _describe_failure(
    rdtype: str, failure: NameserverFailure, received: Mapping[str, DnsAnswerWithServerAndTime]
) -> str:
    """Describe a nameserver's failure.

    Advice is added if the server returned NXDOMAIN for only one record type of a name, which violates RFC 8020.
    """
    other = next((one for one, reply in received.items() if reply.answer.records), None)
    if not isinstance(failure.error, NoSuchName) or other is None:
        return str(failure.error)
    return (
        f"NXDOMAIN: the name does not exist for {rdtype}, although nameserver"
        f" {received[other].server} returned {other} records for it; if all nodes have {other} records, set"
        f" config.types to [{other}]"
    )


def _query_servers(
    servers: Sequence[Nameserver], name: Name, rdtype: str, deadline: float, tcp: bool
) -> DnsAnswerWithServerAndTime | Sequence[NameserverFailure]:
    """Query the nameservers in turn, and return the first answer, or every server's error if none answers.

    The time until the deadline is divided equally among the servers that have not been tried yet.
    """
    failures = []
    for index, server in enumerate(servers):
        now = time.monotonic()
        share = (deadline - now) / (len(servers) - index)
        try:
            return _query_following_cnames(server, name, rdtype, now + share, tcp)
        except NameserverError as error:
            failures.append(NameserverFailure(server, error))
    return failures


def _query_following_cnames(
    server: Nameserver, name: Name, rdtype: str, deadline: float, tcp: bool
) -> DnsAnswerWithServerAndTime:
    ttls = []
    for followed in range(_MAX_ALIASES):
        response = _query_and_reject_stale(server, name, rdtype, deadline, tcp)
        outcome = parse_dns_response(response, name if followed else None)
        if isinstance(outcome, RecordsAnswer) and not tcp and is_nearly_full(response):
            outcome = _confirm_over_tcp(server, name, rdtype, deadline, outcome)
        ttls.append(outcome.ttl or 0)
        if isinstance(outcome, RecordsAnswer):
            return DnsAnswerWithServerAndTime(
                replace(outcome, ttl=min(ttls)), server, time.monotonic(), _is_authoritative(response)
            )
        name = dns.name.from_text(outcome.target)
    raise NameserverError(_ALIAS_LOOP)


def _confirm_over_tcp(
    server: Nameserver, name: Name, rdtype: str, deadline: float, answer: RecordsAnswer
) -> RecordsAnswer | CnameTarget:
    """Return the answer over TCP, or else the UDP answer with a doubt, so that its nodes can still join."""
    halfway = (time.monotonic() + deadline) / 2  # the nodes' addresses may need further queries
    try:
        return parse_dns_response(_query_and_reject_stale(server, name, rdtype, halfway, True))
    except NameserverError as error:
        return replace(answer, doubt=f"the UDP answer is nearly full, so nameserver {server} may have cut it. {error}")


def _query_and_reject_stale(server: Nameserver, name: Name, rdtype: str, deadline: float, tcp: bool) -> Message:
    response = query_nameserver(server, name, rdtype, deadline, tcp)
    if _is_stale(response) and time.monotonic() + _CACHE_REFRESH_DELAY < deadline:
        time.sleep(_CACHE_REFRESH_DELAY)
        response = query_nameserver(server, name, rdtype, deadline, tcp)
    if _is_stale(response):
        raise NameserverError(
            "the cached answer has expired, and the server cannot reach the zone's authoritative nameservers; check"
            " its log"
        )
    return response


def _is_stale(response: Message) -> bool:
    """Return True if a cache marks its response as expired (RFC 8767, RFC 8914)."""
    stale = (EDECode.STALE_ANSWER, EDECode.STALE_NXDOMAIN_ANSWER)
    return any(error.code in stale for error in response.extended_errors())


def parse_dns_response(response: Message, target: Name | None = None) -> RecordsAnswer | CnameTarget:
    """Return the answer in a response, or the alias to follow if the response ends at a CNAME.

    :param target: the queried name, if a CNAME led to it.
    :raises NameserverError: the response is an error, a referral or a CNAME loop, or has no question.
    """
    rcode = dns.rcode.to_text(response.rcode())
    if rcode != "NOERROR":
        text = f"{rcode}: {_RCODE_ADVICE.get(rcode, 'the server rejected the query')}"
        if cnames := _select_rrsets(response.answer, "CNAME"):
            target = cnames[-1][0].target
        if target:
            text = f"the alias's target {target.to_text(omit_final_dot=True)}: {text}"
        raise NoSuchName(text, _negative_ttl(response)) if rcode == "NXDOMAIN" else NameserverError(text)
    if not isinstance(response, dns.message.QueryMessage) or len(response.question) != 1:
        raise NameserverError("the response does not repeat the question, so it may belong to another query")
    try:
        chain = response.resolve_chaining()
    except dns.message.ChainTooLong:
        raise NameserverError(_ALIAS_LOOP) from None
    name, rdtype = chain.canonical_name, dns.rdatatype.to_text(response.question[0].rdtype)
    # chain.answer has only one of the records, because each record is in a separate RRset.
    if rrsets := _select_rrsets(response.answer, rdtype, name):
        records = tuple(dict.fromkeys(_record_data(rdtype, rdata) for rrset in rrsets for rdata in rrset))
        ttl = min(rrset.ttl for rrset in rrsets)
        return RecordsAnswer(records, _additional_section_addresses(response), min(ttl, chain.minimum_ttl), ttl)
    if chain.cnames:
        return CnameTarget(name.to_text().lower(), min(alias.ttl for alias in chain.cnames))
    if _is_referral(response):
        raise NameserverError("the response is only a referral; set config.nameservers to a recursive nameserver")
    ttl = _negative_ttl(response)
    return RecordsAnswer((), ttl=ttl, cache_ttl=ttl)


def _negative_ttl(response: Message) -> int:
    # RFC 2308 section 5; without an SOA record, the default of other resolvers.
    return int(min((min(soa.ttl, soa[0].minimum) for soa in _select_rrsets(response.authority, "SOA")), default=300))


def _select_rrsets(section: Sequence[RRset], rdtype: str, owner: Name | None = None) -> list[RRset]:
    """Return the RRsets of class IN that have this type and, if given, this owner name."""
    wanted = (dns.rdataclass.IN, dns.rdatatype.from_text(rdtype))
    return [rrset for rrset in section if (rrset.rdclass, rrset.rdtype) == wanted and owner in (None, rrset.name)]


def _record_data(rdtype: str, rdata: Any) -> str | SrvRecord:
    """Convert a dnspython record to an :class:`SrvRecord` if it is an SRV record, and to a string otherwise."""
    if rdtype == "SRV":
        return SrvRecord(rdata.priority, rdata.weight, rdata.port, rdata.target.to_text())
    return str(rdata.to_text())


def _is_referral(response: Message) -> bool:
    """Return True if a DNS response without records only refers to other nameservers.

    Such a referral does not prove that the name has no records.
    """
    if response.flags & dns.flags.AA or _select_rrsets(response.authority, "SOA"):
        return False
    return not response.flags & dns.flags.RA or bool(_select_rrsets(response.authority, "NS"))


def _is_authoritative(response: Message) -> bool:
    """Return True if the response comes from the zone's own nameserver and not from a cache.

    The AA (authoritative) flag is not enough: CoreDNS also sets it on cached responses, along with the RA (recursion
    available) flag.
    """
    return response.flags & (dns.flags.AA | dns.flags.RA) == dns.flags.AA


def _additional_section_addresses(response: Message) -> dict[str, list[str]]:
    """Return the IP addresses in a DNS response's additional section, by host name and without duplicates."""
    addresses: dict[str, list[str]] = {}
    for rdtype in ("A", "AAAA"):
        rrsets = _select_rrsets(response.additional, rdtype)
        for owner, address in sorted({(rrset.name.to_text().lower(), rr.address) for rrset in rrsets for rr in rrset}):
            addresses.setdefault(owner, []).append(address)
    return addresses
