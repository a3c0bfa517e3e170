# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""messages.txt shows every template's message. To rewrite it, run this file's tests with UPDATE_SNAPSHOTS=1."""

import json
import os
import re
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.secrets import mask
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Finding
from ansible_collections.selfheal.cluster.plugins.module_utils._model.messages.catalogue import AREAS
from ansible_collections.selfheal.cluster.plugins.module_utils._model.messages.renderer import Renderer
from ansible_collections.selfheal.cluster.plugins.module_utils._results.findings import (
    finding_to_result,
    findings_in_result,
)

SNAPSHOTS = Path(__file__).with_name("messages.txt")
TEMPLATES = {f"{area}.{name}": one for area, load in AREAS.items() for name, one in load().items()}
NOW = 1_799_547_900.0  # 2027-01-10 02:25 UTC
REPORT = Renderer(lambda name: name.partition("@")[2] or name, now=NOW)
BUILT_IN = {"nodes", "keys", "is_stuck"}
CONNECTION = {"evidence": ("10.0.0.4:9100",), "error": "the system's error", "alert": "unknown ca", "seconds": 5}
EXAMPLES: dict[str, dict[str, Any]] = {
    "members": {"since": NOW - 900, "until": NOW + 7200, "restarted": ("chat@web1",), "note": "upgrade, ann"},
    "members.lacks_links": {"peers": ("chat@web1", "chat@web2")},
    "planner.silent_members": {"silent": ("chat@web1",)},
    "planner.unconfirmed.stale": {"question": "chat.example.net A", "server": "10.0.0.53", "ttl": 30, "longest": 300},
    "state.claimed.scheduled": {"by": "the schedule 'heal' has another version of this topology, which"},
    "stages": {**CONNECTION, "service": "epmd", "name": "chat.prod.svc.cluster.local"},
    **{f"stages.{key}": {"evidence": ("web4",)} for key in ("name_not_resolved", "dns_timeout")},
    "erlang": {
        **CONNECTION,
        **{"registered": "billing", "found": "shop", "listed": "chat", "naming": "set config.node_basename: shop"},
        **{"got": "an unknown status", "size": 18516, "limit": 4096, "task": "finish the handshake"},
        **{"own_name": "remsh-1@127.0.0.1", "own_host": "127.0.0.1"},
    },
    **{f"erlang.{key}": {"evidence": ("shop@web4",)} for key in ("other_name", "misnamed")},
    "erlang.certificate_for_other_host": {"evidence": ("'web9'",)},
    "erlang.local_name": {"evidence": ("chat@127.0.0.1",)},
    **{f"erlang.{key}": {"evidence": ("'web4'",)} for key in ("invalid_name", "invalid_server_name")},
    "erlang.invalid_answer": {"evidence": ("not a list of node names",), "query": "list_nodes"},
    "erlang.call_failed": {"evidence": ("ring:members/0 failed on chat@web4: badarg",)},
    "links": {
        **CONNECTION,
        **{"sources": ("chat@web1", "chat@web2"), "targets": ("chat@web3", "chat@web4"), "ports": ("4369",)},
        **{"others": "chat@web5 to chat@web3", "own": "long", "other": "short", "found": "shop@web9"},
        **dict.fromkeys(("member", "unread", "silent", "lacking"), "chat@web1"),
        **{
            "process": "`global`",
            "count": 3,
            "total": 4,
            "window": "10 minutes",
            "summary": "the connection timed out",
        },
        **{"call": "ring:join/1", "option": "connect"},
    },
    "planner": {
        **{"since": NOW - 120, "due": NOW + 180, "by": NOW + 240, "until": NOW + 3600, "minutes": 2},
        **{"source": "DNS", "seconds": 600, "missing": 20, "needed": 300, "window": "5 minutes", "confirmations": 2},
        **{
            "count": 2,
            "recent": 1,
            "max_prune": "50%",
            "limit": 1,
            "left": 1,
            "min_nodes": 2,
            "listed": 1,
            "voters": 3,
        },
        **{"answering": 1, "desired": 3, "patterns": "db*", "pattern": "chat@*", "pod": "ops/kv-2", "library": "Horde"},
        **{"entry": "chat@WEB4", "origin": "address", "field": "name", "first": "chat@web2", "loss": "<the loss>"},
        **{"pause": "<the pause>", "problem": "<the state's error>", "obstacles": "<each obstacle>"},
    },
    "state": {
        **{"since": NOW - 86400, "until": NOW + 29 * 86400, "by": "ann@laptop", "count": 2, "event": "node_down"},
        **{"extra": ("chat@web4",), "lacking": ("chat@web5",), "path": "/var/lib/selfheal/chat"},
        **{"other": "'shop'", "command": "rm -r /var/lib/selfheal/shop", "old": ("kv1", "kv2"), "new": ("kv3",)},
        **{"member": "chat@web2", "asked": "chat@web1", "verb": "prune"},
        **{"failure": "<the run's error>", "problem": "<the error>"},
    },
}
"""An example of each fact, by area or by template. A fact that only chooses a part of a text needs none."""


def build_example(key: str, nodes: tuple[str, ...], has_options: bool) -> Finding:
    """Return a template's finding, with or without the facts that are optional."""
    text, known = (
        repr(TEMPLATES[key]),
        {"observer": "chat@web1", **EXAMPLES[key.partition(".")[0]], **EXAMPLES.get(key, {})},
    )
    optional = set(re.findall(r"\{(\w+):[?!]", text)) - BUILT_IN
    needed = {*re.findall(r"\{(\w+)[:}]", text), *re.findall(r"\b(?:on|until)='(\w+)'", text)} - BUILT_IN - optional
    facts = {name: known[name] for name in needed}
    return Finding.from_template(
        key, nodes=nodes, **facts, **{one: known.get(one, True) for one in optional if has_options}
    )


def test_snapshots_show_every_template() -> None:
    entries = []
    for key, template in TEMPLATES.items():
        examples = (build_example(key, ("chat@web4",), False), build_example(key, ("chat@web3", "chat@web4"), True))
        lines = dict.fromkeys(f"    {REPORT.message(one)}\n" for one in examples)
        entries.append(f"{key} ({template.code})\n{''.join(lines)}")
    if os.environ.get("UPDATE_SNAPSHOTS"):
        SNAPSHOTS.write_text("\n".join(entries))
    assert SNAPSHOTS.read_text() == "\n".join(entries)


@pytest.mark.parametrize("key", TEMPLATES)
def test_finding_survives_a_module_result(key: str) -> None:
    finding = replace(build_example(key, ("chat@web4",), True), remedy="Also check {this}")
    (read,) = findings_in_result(json.loads(json.dumps([finding_to_result(finding)])))
    assert (read.facts, REPORT.message(read)) == (finding.facts, REPORT.message(finding))


def test_finding_keeps_its_sentences_if_a_secret_is_part_of_its_template_key() -> None:
    entry = finding_to_result(Finding.from_template("planner.prune_off", nodes=("chat@web4",)))
    (read,) = findings_in_result(mask([entry], ["planner"]))
    assert (read.template, read.cause, read.remedy) == ("", entry["cause"], entry["remedy"])
