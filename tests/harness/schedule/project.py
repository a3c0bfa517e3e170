# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A user's project for schedules: an inventory with a Vault file, a program, and a hook with a template."""

import json
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

from ansible.parsing.vault import VaultLib, VaultSecret

from tests.harness.ansible.command import SLOW_POLLING
from tests.harness.erlang.beam import BASENAME, COOKIE, Beam

PASSWORD = "a-vault-password-of-the-tests"
HOOK_OUTPUT = "the hook runs as deploy"
OPTIONS = {"inventories": ["inventory", "prod.cluster.yml"], "secrets": {"ANSIBLE_VAULT_PASSWORD": PASSWORD}}
"""The role's variables without the prefix ``schedule_``."""


def project_files(nodes: Sequence[Beam], **chat: Any) -> dict[str, str]:
    """Return the text of each file. The topology ``chat`` has all nodes but the last, and ``web`` has the last."""
    common = {"driver_config": {"cookie": "{{ cookie }}", "port": nodes[0].port}}
    config = {"sources": ["inventory"], "hosts": "chat_servers", "node_basename": BASENAME}
    topologies = {
        "chat": {**common, "strategy": "inventory", "config": config, "on_join": "hooks/joined.yml", **chat},
        "web": {**common, "strategy": "command", "config": {"argv": ["bin/list nodes"]}},
    }
    message = "{{ lookup('ansible.builtin.template', 'joined.j2') }}"
    return {
        "ansible.cfg": f"{SLOW_POLLING}remote_user = deploy\n",
        "inventory/hosts.ini": "\n".join(["[chat_servers]", *(node.address for node in nodes[:-1])]),
        "inventory/group_vars/all/vault.yml": VaultLib()
        .encrypt(f"cookie: {COOKIE}", VaultSecret(PASSWORD.encode()))
        .decode(),
        "bin/list nodes": "#!/bin/sh\ncat data/web.json\n",
        "data/web.json": json.dumps([nodes[-1].name]),
        "hooks/joined.yml": json.dumps([{"ansible.builtin.debug": {"msg": message}}]),
        "hooks/templates/joined.j2": "the hook runs as {{ lookup('config', 'DEFAULT_REMOTE_USER') }}",
        "prod.cluster.yml": json.dumps({"plugin": "selfheal.cluster.nodes", "topologies": topologies}),
    }


def write_project(
    directory: Path, files: dict[str, str], write: Callable[[Path, str, int], object] | None = None
) -> None:
    for name, text in files.items():
        (write or _write)(directory / name, text, 0o755 if text.startswith("#!") else 0o644)


def _write(path: Path, text: str, mode: int) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(mode)
