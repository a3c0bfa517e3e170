# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A program for the driver ``external`` that reads a Patroni cluster through its REST API, and switches over."""

from __future__ import annotations

import base64
import json
import os
import ssl
import sys
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from typing import Any, Dict
from urllib.parse import quote, unquote, urlsplit

Json = Dict[str, Any]
TLS_OPTIONS = ("tls", "ca_cert", "client_cert", "client_key")
KNOWN = {"options": {"username", "check_hostname", *TLS_OPTIONS}, "secrets": {"password"}}
LEADING = ("primary", "master", "standby_leader")
PRIMARY_ROLE = "the primary role"
DENIALS = {401: "options.username and secrets.password", 403: "options.client_cert and Patroni's restapi.allowlist"}


def call(request: Json, path: str, body: Json | None = None) -> tuple[int, str]:
    """Send a GET, or a POST with the login, to the request's node. Return the status and the text of the response."""
    node, options, headers = request["node"], request["options"], {}
    address, timeout = (node["host"], node["port"] or 8008), request["timeout"] * (0.9 if body else 0.4)
    connection = HTTPConnection(*address, timeout=timeout)
    if any(map(options.get, TLS_OPTIONS)):
        context = ssl.create_default_context(cafile=options.get("ca_cert"))
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT  # many self-made CAs lack the extensions that this requires
        context.check_hostname = options.get("check_hostname") is not False
        if options.get("client_cert"):
            context.load_cert_chain(options["client_cert"], options.get("client_key"))
        connection = HTTPSConnection(*address, timeout=timeout, context=context)
    if body and "username" in options:
        login = f"{options['username']}:{request['secrets'].get('password', '')}"
        headers["Authorization"] = f"Basic {base64.b64encode(login.encode()).decode()}"
    connection.request("POST" if body else "GET", path, json.dumps(body) if body else None, headers)
    response = connection.getresponse()
    return response.status, response.read().decode(errors="replace")


def get(request: Json, path: str) -> Any:
    status, text = call(request, path)
    if status != 200 or not text.startswith("{"):
        raise HTTPException(f"GET {path} returned HTTP {status} and no JSON object. Check the port of the REST API")
    return json.loads(text)


def query(request: Json) -> tuple[Json, list[Json], Json]:
    """Return the node's own status, and the members and the configuration in the DCS if the node can read them."""
    own = get(request, "/patroni")
    try:
        return own, get(request, "/cluster")["members"], get(request, "/config")
    except (OSError, HTTPException):
        return own, [], {}


def describe(own: Json, listed: list[Json], config: Json) -> Json:
    if "name" not in own["patroni"]:
        return {"error": f"Patroni {own['patroni']['version']} does not report its name. Upgrade it to 3.2 or later"}
    if "database_system_identifier" not in own:
        return {"error": f"Patroni runs, but PostgreSQL has no data yet (state: {own['state']})"}
    name, wal, leads = quote(own["patroni"]["name"]), own.get("xlog", {}), own["role"] in LEADING
    members = {quote(one["name"]): {"tags": {}, **one} for one in listed}
    leader = next((key for key, one in members.items() if one["role"].endswith("leader")), None)
    postgres = " (PostgreSQL {}.{})".format(*divmod(own["server_version"], 10000)) if "server_version" in own else ""
    is_current = leads or own.get("replication_state") == "streaming"
    problems = {
        f"PostgreSQL is {own['state']}": own["state"] != "running",
        "Patroni cannot read the DCS": not listed,
        "its watchdog is unusable, so it cannot become the primary": own.get("watchdog_failed"),
    }
    reply = {
        "cluster": f"{quote(own['patroni']['scope'])}/{own['database_system_identifier']}",
        "id": name,
        "members": [describe_member(key, one, listed) for key, one in members.items()] or [{"id": name, "name": name}],
        "confirmed": leads and leader == name and own["state"] == "running",  # it holds the leader lock in the DCS
        "leader": leader,
        "position": wal.get("location", wal.get("replayed_location")) if is_current else None,
        "min_copies": 1,
        "members_leave": True,
        "operations": ["hand_over"],
        "problems": [text for text, applies in problems.items() if applies],
        "system": "Patroni",
        "version": own["patroni"]["version"] + postgres,
        "run_id": own.get("postmaster_start_time"),
    }
    if own.get("pause") or is_on(config.get("pause")):
        reply["blocked"] = "Patroni is paused, so it would not fail over or start PostgreSQL. Run: patronictl resume"
    elif own.get("failsafe_mode_is_active") or (leads and not listed):
        reply["blocked"] = "the primary cannot reach the DCS, so any stop could demote it. Repair the DCS first"
    excluded = {name: "its watchdog is unusable"} if own.get("watchdog_failed") and not leads else {}
    if reply["confirmed"]:
        rules, excluded = describe_replication(name, own, members, config)
        reply.update(rules)
    for member in (one for one in reply["members"] if one["id"] in excluded):
        member["excluded"] = {PRIMARY_ROLE: excluded[member["id"]]}
    return reply


def describe_member(key: str, member: Json, listed: list[Json]) -> Json:
    described: Json = {"id": key, "name": key, "address": urlsplit(member.get("api_url") or "").netloc or None}
    if member["tags"].get("nostream") and member["role"] == "replica":  # it lags by up to one archived WAL file
        described["holds_data"] = False
    if member["state"] == "creating replica":
        described["needed"] = "it is copying the data from the primary. Wait until it streams"
    if followers := [one["name"] for one in listed if one.get("tags", {}).get("replicatefrom") == member["name"]]:
        described["warning"] = f"replication to {', '.join(followers)} pauses while it is down (replicatefrom)"
    return described


def describe_replication(leader: str, own: Json, members: Json, config: Json) -> tuple[Json, Json]:
    """Return the rules for stops that only the leader knows, and why each replica that cannot replace it cannot."""
    streams = {quote(one["application_name"]): one["sync_state"] for one in own.get("replication", ())}
    tags = {key: one["tags"] for key, one in members.items() if key != leader and not one["tags"].get("nostream")}
    direct = [key for key in tags if quote(str(tags[key].get("replicatefrom"))) not in members.keys() - {leader, key}]
    heirs = [key for key in tags if priority(tags[key], "nofailover", "failover_priority") > 0]
    waited_for = [key for key in direct if streams.get(key, "async") != "async"]  # by the user's own PostgreSQL setting
    required, behind, unseen = sum(streams[key] != "potential" for key in waited_for), [], []
    advice = "Commits would wait for a standby. Name another one in synchronous_standby_names"
    if "quorum" in streams.values():  # a local setting may override the number in the DCS
        advice = "Patroni does not report how many standbys ANY needs. Use FIRST in synchronous_standby_names"
    if is_on(config.get("synchronous_mode")) and own["role"] != "standby_leader":
        waited_for = [key for key in direct if priority(tags[key], "nosync", "sync_priority") > 0]
        required = int(is_on(config.get("synchronous_mode_strict")))  # Patroni can do without any further standby
        advice = "With synchronous_mode_strict, commits would wait. Add a replica that may be synchronous"
        unseen = [key for key in waited_for if members[key]["state"] not in ("running", "streaming")]  # in the DCS
        standbys = [key for key in tags if members[key]["role"] != "replica"]  # only these are promoted
        heirs = [key for key in heirs if key in (standbys or waited_for)]
        behind = [] if standbys else heirs  # Patroni is about to choose among them
    role = {"name": PRIMARY_ROLE, "members": [leader, *heirs], "min": 1, "behind": behind}
    groups = [{**role, "advice": "Make a replica eligible for promotion, or add one"}]
    if required:
        commits = {"name": "synchronous replication", "members": [leader, *waited_for], "min": 1 + required}
        groups.append({**commits, "behind": unseen, "advice": advice})
    gone = [key for key in direct if key not in streams and members[key]["state"] != "creating replica"]
    excluded = {key: why_not_promoted(one["tags"]) for key, one in members.items() if key not in (leader, *heirs)}
    return {"groups": groups, "min_copies": 1 + required, "unreachable": gone}, excluded


def why_not_promoted(tags: Json) -> str:
    if veto := next(filter(tags.get, ("nofailover", "nostream")), None):
        return f"it has the tag {veto}"
    if priority(tags, "nofailover", "failover_priority") <= 0:
        return f"its failover_priority is {tags['failover_priority']}"
    return "it has the tag nosync" if tags.get("nosync") else "it is not a synchronous standby"


def is_on(value: Any) -> bool:
    return str(value).lower() in ("on", "true", "yes", "1", "quorum")


def priority(tags: Json, veto: str, rank: str) -> int:
    """Return a member's priority for a role, or 0 if it may not have the role. The tag ``veto`` overrides ``rank``."""
    value = 1 if tags.get(rank) is None else int(tags[rank])
    return value if tags.get(veto) is None else 0 if tags[veto] else max(1, value)


def hand_over(request: Json) -> Json:
    """Switch over to the caught-up member with the highest ``failover_priority`` that Patroni accepts."""
    tags = {one["name"]: one.get("tags", {}) for one in get(request, "/cluster")["members"]}
    ranks = {name: priority(one, "nofailover", "failover_priority") for name, one in tags.items()}
    for name in sorted(map(unquote, request["candidates"]), key=lambda name: -ranks.get(name, 0)):
        status, text = call(request, "/switchover", {"leader": unquote(request["node"]["id"]), "candidate": name})
        if status != 412 and text != "Switchover failed":
            break
    outcome = "done" if status == 200 else "failed" if status < 500 or text == "Switchover failed" else "unknown"
    advice = f". Check {DENIALS[status]}" if status in DENIALS else ""
    return {"outcome": outcome, "message": f"HTTP {status}: {text}{advice}", "permanent": status in DENIALS}


def explain(error: Exception, options: Json) -> str:
    """Add the likely remedy to an error. A server that rejects the client's certificate may just hang up."""
    hung_up = isinstance(error, (ConnectionResetError, BrokenPipeError, ssl.SSLEOFError))
    if not any(map(options.get, TLS_OPTIONS)):
        return f"{error}. If the REST API uses TLS, set options.ca_cert or options.tls" if hung_up else str(error)
    if hung_up or (isinstance(error, ssl.SSLError) and "alert" in str(error).lower()):
        if options.get("client_cert"):
            return f"{error}. Check that the CA in Patroni's restapi.cafile has signed options.client_cert"
        return f"{error}. If Patroni requires a client certificate, set options.client_cert and options.client_key"
    return str(error)


def main() -> None:
    request = json.load(sys.stdin)
    for option, known in KNOWN.items():
        if unknown := request[option].keys() - known:
            raise SystemExit(f"{option}.{min(unknown)} is unknown. Use {', '.join(sorted(known))}")
    for path in filter(None, map(request["options"].get, TLS_OPTIONS[1:])):
        if not os.path.isfile(path):
            raise SystemExit(f"the file {os.path.abspath(path)} does not exist")
    is_read = request["operation"] == "read"
    try:
        reply = describe(*query(request)) if is_read else hand_over(request)
    except (OSError, HTTPException) as error:
        text, refused = explain(error, request["options"]), isinstance(error, ConnectionRefusedError)
        reply = {"error": text, "refused": refused} if is_read else {"outcome": "unknown", "message": text}
    json.dump({"protocol": 1, **reply}, sys.stdout)


if __name__ == "__main__":
    main()
