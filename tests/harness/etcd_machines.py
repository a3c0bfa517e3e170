# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Machines with sshd and etcd, laid out as kubespray does it. It needs root.

    with routed(3) as net, etcd_machines(net, directory, authority) as machines:
        machines[0].configure(machines)           # writes /etc/etcd.env for a new cluster
        machines[0].host.systemctl("start")

etcd starts as in kubespray's unit: without flags, with the variables in /etc/etcd.env.
"""

from collections.abc import Generator, Sequence
from contextlib import contextmanager
from pathlib import Path

from tests.harness.certificates import CertificateAuthority
from tests.harness.etcd import Member
from tests.harness.etcd_networks import Routed
from tests.harness.ssh_machines import SshMachine, ssh_machines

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

    def __init__(self, host: SshMachine, authority: CertificateAuthority) -> None:
        self.host = host
        self.client = Member(host.name, host.address, host.root.parent, authority)
        self.data = host.root / "lib/etcd"
        self.data.mkdir()
        host.run("install", "-D", str(authority.certificate), "/etc/ssl/etcd/ssl/ca.pem")
        host.run("install", str(authority.issue(host.address, "127.0.0.1")), "/etc/ssl/etcd/ssl/member.pem")

    def configure(self, members: Sequence[EtcdMachine]) -> None:
        cluster = ",".join(f"{one.host.name}=https://{one.host.address}:2380" for one in members)
        text = _ENVIRONMENT.format(name=self.host.name, address=self.host.address, cluster=cluster)
        self.host.run("sh", "-c", 'printf %s "$1" >/etc/etcd.env', "sh", text)


@contextmanager
def etcd_machines(net: Routed, directory: Path, authority: CertificateAuthority) -> Generator[list[EtcdMachine]]:
    """Boot a machine for each host of the network, as :func:`ssh_machines` does."""
    with ssh_machines(net, directory, "etcd", "set -a; . /etc/etcd.env; exec etcd", "KILL") as hosts:
        yield [EtcdMachine(host, authority) for host in hosts]
