# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The receiver that builds the member list from the events alone, in a soak with the setting ``hook``."""

from __future__ import annotations

import json
import os
import sys
import threading
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from tests.harness.ansible.command import Ansible
from tests.harness.paths import ROOT
from tests.harness.receiver import Receiver
from tests.soak.network import BRIDGE_ADDRESS
from tests.soak.ordinary.settings import Settings


def start_receiver(home: Path) -> Receiver:
    """Start the receiver, and write the hook. curl needs far less CPU time than the module ``uri``."""
    receiver = Receiver(BRIDGE_ADDRESS)
    threading.Thread(target=receiver.serve_forever, daemon=True).start()
    post = f"curl --silent --fail --data-binary {{{{ converge_event | to_json | quote }}}} {receiver.url}"
    (home / "event.yml").write_text(json.dumps([{"ansible.builtin.raw": post}]))
    return receiver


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
