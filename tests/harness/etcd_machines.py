# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Machines with sshd and etcd, laid out as kubespray does it. It needs root.

    with routed(3) as net, etcd_machines(net, directory, authority, public_key) as machines:
        machines[0].configure(machines)           # writes /etc/etcd.env for a new cluster
        machines[0].systemctl("start")
        machines[0].power_off()

Each machine has its own network, processes, /etc, /run and /var/lib. systemd does not run there. A script takes the
place of ``systemctl``, and starts etcd as kubespray's unit does: without flags, with the variables in /etc/etcd.env.
"""

from __future__ import annotations

import shutil
import socket
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path

from tests.harness.certificates import CertificateAuthority
from tests.harness.etcd import Member
from tests.harness.etcd_networks import Routed
from tests.harness.waiting import wait_until

_BOOT = """
set -e
mount -t overlay overlay -o "lowerdir=/etc,upperdir=$1/etc,workdir=$1/work" /etc
mount --bind "$1/lib" /var/lib
mount -t tmpfs -o mode=755 run /run
mkdir /run/sshd
shift
exec "$@"
"""
_SYSTEMCTL = """#!/bin/sh
running() { kill -0 "$(cat /run/etcd.pid 2>/dev/null)" 2>/dev/null; }
stop() { while running; do kill -KILL "$(cat /run/etcd.pid)"; sleep 0.05; done; }
start() {
    running && return
    set -a; . /etc/etcd.env
    setsid etcd </dev/null >>/var/lib/etcd.log 2>&1 &
    echo $! >/run/etcd.pid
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
_ENVIRONMENT = """\
ETCD_DATA_DIR=/var/lib/etcd
ETCD_ADVERTISE_CLIENT_URLS=https://{address}:2379
ETCD_INITIAL_ADVERTISE_PEER_URLS=https://{address}:2380
ETCD_INITIAL_CLUSTER_STATE=new
ETCD_LISTEN_CLIENT_URLS=https://{address}:2379,https://127.0.0.1:2379
ETCD_ELECTION_TIMEOUT=5000
ETCD_HEARTBEAT_INTERVAL=250
ETCD_INITIAL_CLUSTER_TOKEN=k8s_etcd
ETCD_LISTEN_PEER_URLS=https://{address}:2380
ETCD_NAME={name}
ETCD_INITIAL_CLUSTER={cluster}
ETCD_AUTO_COMPACTION_RETENTION=8
ETCD_QUOTA_BACKEND_BYTES=2147483648
ETCD_TRUSTED_CA_FILE=/etc/ssl/etcd/ssl/ca.pem
ETCD_CERT_FILE=/etc/ssl/etcd/ssl/member.pem
ETCD_KEY_FILE=/etc/ssl/etcd/ssl/member.pem
ETCD_CLIENT_CERT_AUTH=true
ETCD_PEER_TRUSTED_CA_FILE=/etc/ssl/etcd/ssl/ca.pem
ETCD_PEER_CERT_FILE=/etc/ssl/etcd/ssl/member.pem
ETCD_PEER_KEY_FILE=/etc/ssl/etcd/ssl/member.pem
ETCD_PEER_CLIENT_CERT_AUTH=true
ETCDCTL_ENDPOINTS=https://127.0.0.1:2379
ETCD_PRE_VOTE=true
ETCD_BCRYPT_COST=4
"""


class EtcdMachine:
    """One machine. ``client`` calls its etcd, and ``data`` is its /var/lib/etcd."""

    def __init__(self, net: Routed, number: int, directory: Path, authority: CertificateAuthority, key: Path) -> None:
        self.name, self.address = f"etcd{number}", net.addresses[number - 1]
        self.ssh_address = net.add_management_address(self.address)
        self.client = Member(self.name, self.address, directory, authority)
        self._root, self._programs = directory / self.name, directory / "bin"
        self.data = self._root / "lib/etcd"
        certificates = self._root / "etc/ssl/etcd/ssl"
        for path in (certificates, self.data, self._root / "work"):
            path.mkdir(parents=True)
        shutil.copy(authority.certificate, certificates / "ca.pem")
        shutil.copy(authority.issue(self.address, "127.0.0.1"), certificates / "member.pem")
        settings = {
            "ListenAddress": self.ssh_address,
            "HostKey": directory / "host_key",
            "AuthorizedKeysFile": key,
            "StrictModes": "no",
            "PidFile": "none",
            "SetEnv": f"HOME={self._root} PATH={self._programs}:/usr/bin:/bin",
        }
        sshd = [str(shutil.which("sshd")), "-D", "-f", "none", *(f"-o{k}={v}" for k, v in settings.items())]
        private = ["setpriv", "--pdeathsig", "KILL", "unshare", "--mount", "--pid", "--kill-child", "--mount-proc"]
        self._process = subprocess.Popen(
            [*net.prefix(self.address), *private, "sh", "-c", _BOOT, "sh", str(self._root), *sshd],
            stdin=subprocess.DEVNULL,
        )

    def configure(self, members: Sequence[EtcdMachine]) -> None:
        cluster = ",".join(f"{one.name}=https://{one.address}:2380" for one in members)
        text = _ENVIRONMENT.format(name=self.name, address=self.address, cluster=cluster)
        self.run("sh", "-c", 'printf %s "$1" >/etc/etcd.env', "sh", text)

    def systemctl(self, verb: str) -> None:
        self.run(str(self._programs / "systemctl"), verb, "etcd")

    def run(self, *command: str) -> str:
        namespaces = f"/proc/{self._process.pid}/ns"
        enter = ["nsenter", f"--net={namespaces}/net", f"--mount={namespaces}/mnt"]
        whole = [*enter, f"--pid={namespaces}/pid_for_children", "--", *command]
        return subprocess.run(whole, check=True, stdout=subprocess.PIPE, text=True).stdout

    def accepts_ssh(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex((self.ssh_address, 22)) == 0

    def power_off(self) -> None:
        """Kill all processes of the machine."""
        self._process.kill()
        self._process.wait()


@contextmanager
def etcd_machines(
    net: Routed, directory: Path, authority: CertificateAuthority, key: Path
) -> Iterator[list[EtcdMachine]]:
    """Boot a machine for each host of the network. Their public host key is ``host_key.pub`` in the directory.

    :param key: the public key with which root can log in.
    """
    (directory / "bin").mkdir(parents=True)
    (directory / "bin/systemctl").write_text(_SYSTEMCTL)
    (directory / "bin/systemctl").chmod(0o755)
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", directory / "host_key"], check=True)
    with ExitStack() as stack:
        machines = []
        for number in range(1, len(net.addresses) + 1):
            machines.append(EtcdMachine(net, number, directory, authority, key))
            stack.callback(machines[-1].power_off)
        for machine in machines:
            wait_until(machine.accepts_ssh, 60, f"sshd of {machine.name}")
        yield machines
