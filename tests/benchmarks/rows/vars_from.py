# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks ``status`` with a password from ``vars_from`` against the same run with the password in the file."""

from collections.abc import Iterator
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from ansible.parsing.vault import VaultLib, VaultSecret

from tests.benchmarks.commands import Commands
from tests.benchmarks.findings import Finding, time_alternately
from tests.harness.erlang.beam import COOKIE, beams, join

_WITHOUT = "the secret in the cluster file"
_PASSWORD = "a password of the benchmark"
_UNUSED_VARIABLES = 500


def findings(quick: bool) -> Iterator[Finding]:
    with TemporaryDirectory() as home, beams(3) as nodes:
        join(nodes)
        commands = Commands(Path(home))
        Path(home, "inventory/group_vars").mkdir(parents=True)
        hosts = {f"chat{n}": {"ansible_host": node.name.partition("@")[2]} for n, node in enumerate(nodes)}
        commands.write("inventory/hosts.yml", {"chat": {"hosts": hosts}})
        commands.write("inventory/group_vars/all.yml", {f"v{n}": "{{ a_fact }}" for n in range(_UNUSED_VARIABLES)})
        secret = VaultLib().encrypt(f"chat_cookie: {COOKIE}", VaultSecret(_PASSWORD.encode()))
        commands.write("inventory/group_vars/chat.yml", secret.decode())
        password = commands.write("password", _PASSWORD)

        def read_status(file: Path, count: int) -> None:
            arguments = ("-i", file, "--vault-password-file", password, "selfheal.cluster.status")
            printed = commands.run("ansible-playbook", *arguments)
            assert printed.count(" whole ") >= count, printed

        def write_file(name: str, count: int, cookie: str, **options: str) -> Path:
            topology = {
                "strategy": "inventory",
                "config": {"sources": ["inventory"], "hosts": "chat", "node_basename": "app"},
                "driver_config": {"cookie": cookie, "port": nodes[0].port},
                **options,
            }
            # Without the inventory plugin's own poll, the run is shorter and vars_from weighs more.
            file = {"plugin": "selfheal.cluster.nodes", "discover": False}
            return commands.write(name, {**file, "topologies": {f"talk{n}": topology for n in range(count)}})

        for work, count in (("Read with vars_from", 1), ("Read a fleet with vars_from", 2 if quick else 10)):
            files = {
                "vars_from": write_file("with.cluster.yml", count, "{{ chat_cookie }}", vars_from="chat"),
                _WITHOUT: write_file("without.cluster.yml", count, COOKIE),
            }
            ways = {name: partial(read_status, file, count) for name, file in files.items()}
            yield Finding(work, count, time_alternately(ways, 1 if quick else 5), goals={_WITHOUT: 1.2})
