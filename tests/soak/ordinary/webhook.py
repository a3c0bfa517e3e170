# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The receivers of a soak with the setting ``hook``: a chat, and a balancer that builds its list from the events."""

import json
import os
import re
import sys
import threading
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from datetime import datetime
from pathlib import Path
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._model.trouble import RESTARTS

from tests.harness.ansible.command import Ansible
from tests.harness.paths import ROOT
from tests.harness.receiver import Receiver
from tests.soak.network import BRIDGE_ADDRESS
from tests.soak.ordinary.events import OUTAGES, Overlap
from tests.soak.ordinary.history import History
from tests.soak.ordinary.round_checks import Problem
from tests.soak.ordinary.settings import Settings

(_IN_CHAT,) = re.findall(r"is match\('(.*)'\)", (ROOT / "docs/examples/webhook/chat.yml").read_text())
_CRASHES = ("crash", "crash-loop", "stays-down", "lost-host", "long-freeze", "freeze", "blip", "flap", "unlucky-join")
_NOTICED_WITHIN = 120.0
"""Seconds after a node's fault within which its event is stored, also by a loop that waits for its interval."""


def start_receivers(home: Path) -> tuple[Receiver, Receiver]:
    """Start the balancer's and the chat's receiver, and write the hook. curl needs far less CPU time than ``uri``."""
    receivers = Receiver(BRIDGE_ADDRESS), Receiver(BRIDGE_ADDRESS)
    tasks = []
    for receiver, test in zip(receivers, ("not match('trouble_')", f"match('{_IN_CHAT}')"), strict=False):
        threading.Thread(target=receiver.serve_forever, daemon=True).start()
        post = f"curl --silent --fail --data-binary {{{{ converge_event | to_json | quote }}}} {receiver.url}"
        tasks.append({"ansible.builtin.raw": post, "when": f"converge_event.event is {test}"})
    (home / "event.yml").write_text(json.dumps(tasks))
    return receivers


def find_open_troubles(chat: Receiver) -> dict[str, Mapping[str, Any]]:
    """Return the events of the troubles whose end the chat has not heard after their beginning, by their IDs."""
    latest = {one["trouble"]: one for one in chat.events if "trouble" in one}
    return {key: one for key, one in latest.items() if one["event"] == "trouble_began"}


def check_lists(receiver: Receiver, first: Iterable[str], history: History, checked: set[str]) -> Iterator[Problem]:
    """Check the receiver's list after each event whose ID is not among the ``checked``."""
    lists = []
    receiver.running_members(first, lambda *pair: lists.append(pair))
    for event, members in (pair for pair in lists if pair[0]["id"] not in checked):
        at = datetime.fromisoformat(event["time"]).timestamp()
        if not members and len(event["members"]) > 1 and any(one.covers(at, at) for one in history.healthy.values()):
            yield "empty list", f"the receiver has no member after {event['text']}"
        periods = history.healthy.get(event["node"]) or history.healthy.get(event["address"])
        if event["node"] not in members and periods and periods.covers(at - _NOTICED_WITHIN, at + 1):
            yield "healthy node left", event["text"]


def check_chat(events: Iterable[Mapping[str, Any]], step: Overlap, counts: Counter[str]) -> Iterator[Problem]:
    """Check that the example chat hook would post only removals, and the crashes that the soak has caused."""
    has_outage = any(one.name in OUTAGES for one in step)
    has_crash = any(one.name in _CRASHES for one in step)
    for event in (one for one in events if re.match(_IN_CHAT, one["event"])):
        counts[f"chat messages ({event['event']})"] += 1
        is_crash_loop = has_crash and "has stopped or lost its links" in event["text"]
        if event["event"] not in ("left", "came_back", "trouble_ended") and not (is_crash_loop or has_outage):
            yield "chat", event["text"]


def read_state(memory: Path) -> dict[str, Any]:
    (file,) = memory.glob("*/state.json")
    return json.loads(file.read_text())


def find_symptoms(memory: Path, seconds: float) -> list[str]:
    """Return the subjects that become trouble if their symptoms last for so long."""
    timers, crashes, *_rest = read_state(memory)["troubles"]
    return [
        subject
        for subject, (since, due, event) in timers.items()
        if due - since <= seconds and not (event and (subject in crashes or subject.startswith(RESTARTS)))
    ]


def prepare_playbook(
    options: Mapping[str, Any], settings: Settings, memory: Path, journal: Path
) -> tuple[list[str], dict[str, str]]:
    """Write the cluster file beside the hook, and return the command and the environment of the playbook."""
    topology = {**options, "memory": str(memory), "on_event": "event.yml"}
    if settings.has_loop:
        topology.update(duration="1d", interval=str(settings.interval))
    file, topologies = memory.parent / "soak.cluster.yml", {topology.pop("topology"): topology}
    file.write_text(json.dumps({"plugin": "selfheal.cluster.nodes", "discover": False, "topologies": topologies}))
    ansible = Ansible(
        memory.parent,
        ANSIBLE_CALLBACK_PLUGINS=str(Path(__file__).with_name("callback_plugins")),
        ANSIBLE_CALLBACKS_ENABLED="soak_journal",
        PYTHONPATH=f"{ROOT}:{ROOT}/tests/harness/ansible/startup",
        SELFHEAL_CLUSTER_SCHEDULE="1",
        TEST_SOAK_JOURNAL=str(journal),
    )
    if collections := os.environ.get("COLLECTIONS"):
        ansible.environment["ANSIBLE_COLLECTIONS_PATH"] = collections
    program = Path(sys.executable).with_name("ansible-playbook")
    return [str(program), "-i", str(file), "selfheal.cluster.converge"], ansible.environment
