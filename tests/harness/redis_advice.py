# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the redis-cli commands that messages print, on servers that need TLS and a login."""

import os
import re
import subprocess
from collections.abc import Generator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from tests.harness.certificates import CertificateAuthority
from tests.harness.redis_cluster import Cluster, RedisNode, empty_nodes
from tests.harness.redis_migration import PASSWORD, guide_acl


@contextmanager
def secured_nodes(count: int, home: Path, **options: str) -> Generator[Cluster]:
    """Start empty nodes that need TLS, a client certificate and a login. The driver has the manual's ACL rule."""
    (home / "my $certificates").mkdir()
    authority = CertificateAuthority(home / "my $certificates")
    ca, client = str(authority.certificate), str(authority.issue("controller"))

    def configure(node: RedisNode) -> None:
        own = f'"{authority.issue(node.address)}"'
        files = {"tls-cert-file": own, "tls-key-file": own, "tls-ca-cert-file": f'"{ca}"'}
        node.options |= {"port": 0, "tls-port": node.port, "tls-cluster": "yes", "tls-replication": "yes", **files}
        node.options |= {"requirepass": "admin", "masterauth": "admin", "user": guide_acl(), **options}
        node.access = {"password": "admin", "ssl_ca_certs": ca, "ssl_certfile": client, "ssl_check_hostname": False}

    with empty_nodes(count, configure) as cluster:
        tls = {"ca_cert": ca, "client_cert": client}
        cluster.driver_config = {"username": "selfheal", "password": PASSWORD, "tls": tls}
        yield cluster


def find_commands(text: str) -> list[str]:
    return list(dict.fromkeys(re.findall("`(.*?)`", text)))


def paste(command: str, directory: Path | None = None) -> str:
    """Run a command in a bare shell, answer its prompts, and return its output. A session gets the command PING."""
    password = PASSWORD if "--user selfheal" in command else "admin"
    is_session = command.endswith("--askpass")
    pipes: dict[str, Any] = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    environment = {"PATH": os.environ["PATH"]}
    with subprocess.Popen(["sh", "-c", command], cwd=directory, env=environment, bufsize=0, **pipes) as shell:
        assert shell.stdin
        assert shell.stdout
        if "--askpass" in command:
            shell.stdin.write(f"{password}\n".encode() + b"PING\n" * is_session)
        if is_session:
            shell.stdin.close()
        output = ""
        while more := shell.stdout.read(65536).decode():
            output += more
            if output.endswith("to accept): "):
                shell.stdin.write(b"yes\n")
    assert (shell.returncode, re.findall("NOPERM|NOAUTH|WRONGPASS|^ERR.*", output)) == (0, []), f"{command}\n{output}"
    assert "PONG" in output or not is_session
    return output
