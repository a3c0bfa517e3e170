# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Machines with sshd and one service, on a network of their own. It needs root.

    with routed(3) as net, ssh_machines(net, directory, "web", "exec bin/chat start") as machines:   # web1 to web3
        machines[0].systemctl("start")
        machines[0].power_off()

Each machine has its own host name, network, processes, /etc, /run and /var/lib, and resolves the names of the others.
systemd does not run there. A script takes the place of ``systemctl``, and runs the service for any unit name.
"""

import shutil
import subprocess
from collections.abc import Generator
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path

from tests.harness.ansible.forked import FAST_START_WORDS
from tests.harness.etcd_networks import Routed
from tests.harness.loopback import is_listening
from tests.harness.processes import start_server
from tests.harness.starting import starting
from tests.harness.waiting import wait_until

_BOOT = """
set -e
mount -t overlay overlay -o "lowerdir=/etc,upperdir=$1/etc,workdir=$1/work" /etc
mount --bind "$1/lib" /var/lib
mount -t tmpfs -o mode=755 run /run
mkdir /run/sshd
hostname "${1##*/}"
shift
exec "$@"
"""
_SYSTEMCTL = """#!/bin/sh
running() { kill -0 "$(cat /run/service.pid 2>/dev/null)" 2>/dev/null; }
stop() {
    running && kill -"$(cat /etc/service.signal)" "$(cat /run/service.pid)"
    while running; do sleep 0.05; done
}
start() {
    running && return
    setsid sh /etc/service </dev/null >>/var/lib/service.log 2>&1 &
    echo $! >/run/service.pid
}
case $1 in
    show) echo LoadState=loaded; running && echo ActiveState=active || echo ActiveState=inactive ;;
    is-enabled) echo enabled ;;
    start) start ;;
    stop) stop ;;
    restart) stop; start ;;
    *) exit 1 ;;
esac
"""


class SshMachine:
    """One machine. Files in ``root/etc`` and ``root/lib`` are in its /etc and /var/lib."""

    def __init__(self, net: Routed, address: str, root: Path) -> None:
        self.name, self.address, self.root = root.name, address, root
        self.ssh_address = net.add_management_address(address)
        self._programs = root.parent / "bin"
        settings = {
            "HostKey": root.parent / "host_key",
            "AuthorizedKeysFile": root.parent / "user_key.pub",
            "StrictModes": "no",
            "PidFile": "none",
            "Subsystem": "sftp internal-sftp",
            "SetEnv": f"HOME={root} PATH={self._programs}:/usr/bin:/bin {FAST_START_WORDS}",
        }
        sshd = [str(shutil.which("sshd")), "-D", "-f", "none", *(f"-o{k}={v}" for k, v in settings.items())]
        private = ["unshare", "--mount", "--uts", "--pid", "--kill-child", "--mount-proc"]
        self._process = start_server([*private, "sh", "-c", _BOOT, "sh", root, *sshd], prefix=net.prefix(address))

    def systemctl(self, verb: str) -> None:
        self.run(str(self._programs / "systemctl"), verb, "service")

    def run(self, *command: str) -> str:
        namespaces = f"/proc/{self._process.pid}/ns"
        enter = ["nsenter", f"--net={namespaces}/net", f"--mount={namespaces}/mnt", f"--uts={namespaces}/uts"]
        whole = [*enter, f"--pid={namespaces}/pid_for_children", "--", *command]
        return subprocess.run(whole, check=True, stdout=subprocess.PIPE, text=True).stdout

    def power_off(self) -> None:
        """Kill all processes of the machine. Its address still refuses connections."""
        self._process.kill()
        self._process.wait()


@contextmanager
def ssh_machines(
    net: Routed, directory: Path, prefix: str, service: str, stop_signal: str = "TERM"
) -> Generator[list[SshMachine]]:
    """Boot a machine for each host of the network. The directory gets the keys ``host_key`` and root's ``user_key``.

    :param prefix: the host names without their numbers.
    :param service: a shell script that executes the service.
    """
    (directory / "bin").mkdir(parents=True)
    (directory / "bin/systemctl").write_text(_SYSTEMCTL)
    (directory / "bin/systemctl").chmod(0o755)
    for key in ("host_key", "user_key"):
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", directory / key], check=True)
    addresses = {f"{prefix}{number}": address for number, address in enumerate(net.addresses, start=1)}
    hosts = "127.0.0.1 localhost\n" + "".join(f"{address} {name}\n" for name, address in addresses.items())
    files = {"service": service, "service.signal": stop_signal, "hosts": hosts, "nsswitch.conf": "hosts: files\n"}
    with ExitStack() as stack:
        machines = []
        for name, address in addresses.items():
            for place in ("etc", "lib", "work"):
                (directory / name / place).mkdir(parents=True)
            for file, text in files.items():
                (directory / name / "etc" / file).write_text(text)
            machines.append(SshMachine(net, address, directory / name))
            stack.callback(machines[-1].power_off)
        for machine in machines:
            with starting("sshd"):
                wait_until(partial(is_listening, machine.ssh_address, 22), 60, f"sshd of {machine.name}")
        yield machines
