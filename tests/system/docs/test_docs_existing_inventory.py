# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follows the page "etcd on your hosts" as an ordinary user, on etcd machines with SSH, TLS and Vault.

``su`` takes the place of ``sudo``, and the last step does not wait for 10 minutes.
"""

import base64
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.harness.ansible.command import Ansible
from tests.harness.certificates import CertificateAuthority
from tests.harness.docs.code_blocks import guide
from tests.harness.docs.reader import Reader
from tests.harness.etcd_machines import EtcdMachine, etcd_machines
from tests.harness.etcd_networks import routed
from tests.harness.schedule.machine import machine
from tests.harness.waiting import wait_until

ETCD_PASSWORD = "the-password-of-etcd"
KEY = base64.b64encode(b"kept").decode()


@pytest.fixture
def site(tmp_path: Path) -> Iterator[tuple[Reader, list[EtcdMachine]]]:
    """Yield the reader, with the files that the page only names, and five machines. Three of them form a cluster."""
    ansible, authority = Ansible(tmp_path), CertificateAuthority(tmp_path)
    with (
        routed(5) as net,
        etcd_machines(net, tmp_path / "machines", authority) as machines,
        machine(ansible, seconds=600) as controller,
    ):
        for one in machines:
            one.configure(machines[:3] if one in machines[:3] else [one])
        for one in machines[:3]:
            one.host.systemctl("start")
        controller.install_as_documented()
        reader = Reader(guide("existing_inventory"), controller.run, tmp_path / "machines", ANSIBLE_BECOME_METHOD="su")
        reader.write_secret("inventory/group_vars/etcd/vault.yml", "etcd_root_password", ETCD_PASSWORD)
        certificate, begin, private = authority.issue("admin", common_name=False).read_text().rpartition("-----BEGIN")
        reader.write("certs/admin.pem", certificate)
        reader.write("certs/admin-key.pem", begin + private)
        reader.write("certs/ca.pem", authority.certificate.read_text())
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
    dead.host.power_off()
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
@pytest.mark.runs("existing_inventory.rst", "ini", "yaml+jinja", "text", "ansible-playbook", "echo ", "selfheal/run")
def test_page_leads_from_status_to_a_scheduled_replacement(site: tuple[Reader, list[EtcdMachine]]) -> None:
    reader, (first, second, third, fourth, fifth) = site
    reader.follow()  # status
    reader.follow()  # rolling

    _fail(third, first, second)
    (fourth.data / "member/snap").mkdir(parents=True)
    (fourth.data / "member/snap/db").write_text("the only copy")
    settings = set(fourth.host.run("cat", "/etc/etcd.env").splitlines())
    reader.follow_to_command()  # names the hook
    reader.follow()
    _assert_holds_the_data(fourth, ["etcd1", "etcd2", "etcd4"])
    assert [path.read_text() for path in fourth.data.glob("member.before-*/snap/db")] == ["the only copy"]
    changed = settings.difference(fourth.host.run("cat", "/etc/etcd.env").splitlines())
    assert {line.partition("=")[0] for line in changed} == {"ETCD_INITIAL_CLUSTER", "ETCD_INITIAL_CLUSTER_STATE"}

    assert "[WARNING]: schedule" not in reader.follow()  # the schedule and its trial
    _fail(second, first, fourth)
    reader.run("echo '    policy: {absent_for: 0}' >>prod.cluster.yml")
    reader.follow_to_command()  # the new inventory
    assert "; promoted etcd5" in reader.follow_to_command()
    _assert_holds_the_data(fifth, ["etcd1", "etcd4", "etcd5"])
    # Only root could create the schedule's own temporary directory on the user's hosts.
    assert fifth.host.run("find", "/var/lib", "-name", "selfheal") == ""

    reader.run("ansible-playbook -i prod.cluster.yml selfheal.cluster.pause -e for=1h -e why=by-hand")
    assert "by-hand" in reader.run("/etc/selfheal/selfheal/run; cat /var/lib/selfheal/selfheal/output")

    reader.follow_chat_section()
    assert reader.is_done
