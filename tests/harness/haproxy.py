# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A real HAProxy, which the example hook maintains in a project. A script takes the place of ``systemctl``."""

import os
import socket
import subprocess
import sys
from collections.abc import Generator
from contextlib import contextmanager, suppress
from pathlib import Path

from tests.harness.hooked_project import Project
from tests.harness.paths import ROOT
from tests.harness.starting import starting
from tests.harness.waiting import wait_until

_CONFIG = """global
  stats socket {home}/lb.sock
  maxconn 100
  nbthread 1
defaults
  timeout connect 1s
  timeout client 1s
  timeout server 1s
# BEGIN backend chat
backend chat
# END backend chat
frontend web
  bind {home}/web.sock
  default_backend chat
"""
_SYSTEMCTL = """#!/bin/sh
[ "$*" = "reload haproxy" ] && [ ! -e {home}/reload-fails ] && kill -USR2 {pid} && echo >>{home}/reloads
"""


class Haproxy:
    def __init__(self, home: Path) -> None:
        self._home = home

    @property
    def reloads(self) -> int:
        return len((self._home / "reloads").read_text())

    def servers(self) -> set[str] | None:
        """Return the addresses in the running process, or None if it does not respond."""
        with suppress(OSError), socket.socket(socket.AF_UNIX) as stats:
            stats.connect(str(self._home / "lb.sock"))
            stats.sendall(b"show servers state chat\n")
            with stats.makefile() as lines:
                return {line.split()[4] for line in lines if " chat " in line}
        return None

    def wait_for(self, nodes) -> None:
        wanted = {node.address for node in nodes}
        wait_until(lambda: self.servers() == wanted, 120, f"the servers {wanted}")


@contextmanager
def haproxy(project: Project) -> Generator[Haproxy]:
    """Write the hook ``event.yml`` and the inventory ``hosts``, and run HAProxy during the block."""
    home, hook = project.home, (ROOT / "docs/examples" / "haproxy" / "haproxy.yml").read_text()
    project.write("event.yml", hook.replace("/run/", f"{home}/").replace("/etc/haproxy/", f"{home}/"))
    project.write(
        "hosts", f"lb1 ansible_connection=local ansible_become=false ansible_python_interpreter={sys.executable}"
    )
    project.write("haproxy.cfg", _CONFIG.format(home=home))
    project.write("reloads", "")
    with subprocess.Popen(["/usr/sbin/haproxy", "-W", "-q", "-f", home / "haproxy.cfg"]) as process:
        try:
            project.write("bin/systemctl", _SYSTEMCTL.format(home=home, pid=process.pid))
            (home / "bin/systemctl").chmod(0o755)
            project.ansible.environment["PATH"] = f"{home}/bin:{os.environ['PATH']}"
            balancer = Haproxy(home)
            with starting("HAProxy"):
                balancer.wait_for([])
            yield balancer
        finally:
            wait_until(lambda: process.terminate() or process.poll() is not None, 60, "the end of HAProxy")
