# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the files and commands of the page "Your existing inventory" on etcd machines, with SSH, TLS and Vault.

The page's addresses and its SSH user are replaced. The system-wide installation is linked to the tests' Ansible,
because there is no package index here, and the last step does not wait for 10 minutes.
"""

from __future__ import annotations

import base64
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from ansible.parsing.vault import VaultLib, VaultSecret

from tests.harness.ansible.command import Ansible
from tests.harness.certificates import CertificateAuthority
from tests.harness.docs.code_blocks import SHELL, Block, guide
from tests.harness.etcd_machines import EtcdMachine, etcd_machines
from tests.harness.etcd_networks import routed
from tests.harness.schedule.machine import Machine, machine
from tests.harness.waiting import wait_until

ETCD_PASSWORD, VAULT_PASSWORD = "the-password-of-etcd", "the-password-of-the-vault"
KEY = base64.b64encode(b"kept").decode()
_REPLACED = {"10.0.2.": "10.64.0.", "192.0.2.": "10.65.0.", "remote_user = deploy": "remote_user = root"}
_INSTALL = """
mount -t tmpfs opt /opt && mkdir /opt/ansible && ln -s "$1" /opt/ansible/bin
mkdir /opt/upper /opt/work
mount -t overlay overlay -o lowerdir=/usr/share,upperdir=/opt/upper,workdir=/opt/work /usr/share
mkdir -p /usr/share/ansible && ln -sfn "$2" /usr/share/ansible/collections
"""


class Reader:
    """Follows the page from top to bottom, on the controller."""

    def __init__(self, page: list[Block], ansible: Ansible, controller: Machine) -> None:
        self.project = ansible.home / "project"
        self._blocks = iter(page)
        self._controller = controller
        self._environment = {name: ansible.environment[name] for name in ("PATH", "HOME", "LANG")}
        self._environment["ANSIBLE_COLLECTIONS_PATH"] = ansible.environment["ANSIBLE_COLLECTIONS_PATH"]
        self._environment["ANSIBLE_SSH_CONTROL_PATH_DIR"] = "/run/ssh-control"  # HOME is too long for a socket

    def write(self, name: str, text: str) -> None:
        path = self.project / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)

    def follow(self) -> str:
        """Write the files and run the commands up to the next output, compare it, and return the whole output."""
        output = ""
        for block in self._blocks:
            if block.file:
                self.write(block.file, _for_test_network(block.content))
            elif block.language not in SHELL:
                missing = set(_stable_lines(_for_test_network(block.text))).difference(_stable_lines(output))
                assert not missing, f"{block}:\n{output}"
                return output
            elif "python3 -m venv /opt/ansible" in block.text:
                self._run(_INSTALL, str(Path(sys.executable).parent), self._environment.pop("ANSIBLE_COLLECTIONS_PATH"))
            else:
                output = self._run(_for_test_network(block.text))
        raise AssertionError("the page shows no further output")

    @property
    def is_done(self) -> bool:
        return next(self._blocks, None) is None

    def _run(self, script: str, *arguments: str) -> str:
        command = ("env", "-C", str(self.project), "bash", "-ec", script, "bash", *arguments)
        process = self._controller.start(*command, environment=self._environment)
        output = process.communicate()[0]
        assert process.returncode == 0, f"{script}\n{output}"
        assert ETCD_PASSWORD not in output
        assert VAULT_PASSWORD not in output
        return output


def _for_test_network(text: str) -> str:
    for shown, used in _REPLACED.items():
        text = text.replace(shown, used)
    return text


def _stable_lines(text: str) -> list[str]:
    """Return the lines without what differs between runs: ids, versions, log positions, durations and column widths."""
    varying = r"\b[0-9a-f]{13,16}\b|\b3\.\d+\.\d+\b|\b[\d.]+ s\b|\b[\d.]+ kB( +\d+){3}"
    return [" ".join(re.sub(varying, "_", line).split()) for line in text.splitlines()]


@pytest.fixture
def site(tmp_path: Path) -> Iterator[tuple[Reader, list[EtcdMachine]]]:
    """Yield the reader, with the files that the page only names, and five machines. Three of them form a cluster."""
    ansible, authority = Ansible(tmp_path), CertificateAuthority(tmp_path)
    key = tmp_path / "project/ssh/deploy"
    key.parent.mkdir(parents=True)
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
    with (
        routed(5) as net,
        etcd_machines(net, tmp_path / "machines", authority, key.with_suffix(".pub")) as machines,
        machine(ansible) as controller,
    ):
        for one in machines:
            one.configure(machines[:3] if one in machines[:3] else [one])
        for one in machines[:3]:
            one.systemctl("start")
        reader = Reader(guide("existing_inventory"), ansible, controller)
        reader.write("ssh/known_hosts", f"* {(tmp_path / 'machines/host_key.pub').read_text()}")
        vault = VaultLib().encrypt(f"etcd_root_password: {ETCD_PASSWORD}", VaultSecret(VAULT_PASSWORD.encode()))
        reader.write("inventory/group_vars/etcd/vault.yml", vault.decode())
        (tmp_path / ".vault-password").write_text(VAULT_PASSWORD)
        certificate, begin, private = authority.issue("admin", common_name=False).read_text().rpartition("-----BEGIN")
        reader.write("certs/admin.pem", certificate)
        reader.write("certs/admin-key.pem", begin + private)
        shutil.copy(authority.certificate, reader.project / "certs/ca.pem")
        _prepare_cluster(machines[:3])
        yield reader, machines


def _prepare_cluster(machines: list[EtcdMachine]) -> None:
    """Make the first member the leader, as on the page, write a key, and turn authentication on."""
    first, *others = (one.client for one in machines)
    for client in (first, *others):
        client.wait_until_healthy()
    for client in others:
        if client.leads():
            client.call("maintenance/transfer-leadership", targetID=str(int(first.id, 16)))
    wait_until(first.leads, 30, "etcd1 to lead")
    first.call("kv/put", key=KEY, value=KEY)
    first.call("auth/user/add", name="root", password=ETCD_PASSWORD)
    first.call("auth/role/add", name="root")
    first.call("auth/user/grant", user="root", role="root")
    assert "header" in first.call("auth/enable")


def _fail(dead: EtcdMachine, *survivors: EtcdMachine) -> None:
    dead.power_off()
    for one in survivors:
        one.client.wait_until_healthy()


def _assert_holds_the_data(server: EtcdMachine, members: list[str]) -> None:
    client = server.client
    client.token = client.call("auth/authenticate", name="root", password=ETCD_PASSWORD)["token"]
    assert client.call("kv/range", key=KEY, serializable=True)["kvs"][0]["value"] == KEY
    listed = client.call("cluster/member/list")["members"]
    assert sorted(one["name"] for one in listed if not one.get("isLearner")) == members


@pytest.mark.long
@pytest.mark.timeout(1200)
def test_page_leads_from_status_to_a_scheduled_replacement(site: tuple[Reader, list[EtcdMachine]]) -> None:
    reader, (first, second, third, fourth, fifth) = site
    reader.follow()  # status
    reader.follow()  # rolling

    _fail(third, first, second)
    (fourth.data / "member/snap").mkdir(parents=True)
    (fourth.data / "member/snap/db").write_text("the only copy")
    settings = set(fourth.run("cat", "/etc/etcd.env").splitlines())
    reader.follow()
    _assert_holds_the_data(fourth, ["etcd1", "etcd2", "etcd4"])
    assert [path.read_text() for path in fourth.data.glob("member.before-*/snap/db")] == ["the only copy"]
    changed = settings.difference(fourth.run("cat", "/etc/etcd.env").splitlines())
    assert {line.partition("=")[0] for line in changed} == {"ETCD_INITIAL_CLUSTER", "ETCD_INITIAL_CLUSTER_STATE"}

    assert "[WARNING]: schedule" not in reader.follow()  # the schedule and its trial
    _fail(second, first, fourth)
    with (reader.project / "prod.cluster.yml").open("a") as file:
        file.write("    policy: {absent_for: 0}\n")
    reader.follow()
    _assert_holds_the_data(fifth, ["etcd1", "etcd4", "etcd5"])
    # Only root could create the schedule's own temporary directory on the user's hosts.
    assert fifth.run("find", "/var/lib", "-name", "selfheal") == ""
    assert reader.is_done
