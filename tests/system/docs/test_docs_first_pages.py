# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follows the first pages for an application and for RabbitMQ as an ordinary user. The servers are machines with sshd.

The steps from the schedule on need ``sudo`` and a real systemd, so their controller is a booted Debian.
"""

import re
import subprocess
from collections.abc import Generator, Iterator, Sequence
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path

import pytest

from tests.harness import amqp
from tests.harness.ansible.command import Ansible
from tests.harness.dns.nameserver import nameserver
from tests.harness.docs.code_blocks import files, guide
from tests.harness.docs.reader import USER, Reader, for_test_network, playbook_commands
from tests.harness.erlang.rabbitmq import commands_directory, plugins_directory
from tests.harness.etcd_networks import Routed, routed
from tests.harness.schedule.booted import Booted, booted
from tests.harness.schedule.machine import Machine, machine
from tests.harness.ssh_machines import SshMachine, ssh_machines
from tests.harness.waiting import wait_until

COOKIE = "THECOOKIEOFTHENODES"
TIMEOUT = 240
OUR_WARNING = re.compile(r"\[WARNING\]: (topology|schedule)")
pytestmark = pytest.mark.timeout(1800)


@pytest.fixture(scope="module")
def controller() -> Iterator[Booted]:
    with booted() as host:
        host.allow_sudo(USER)
        yield host


@pytest.fixture
def net(controller: Booted) -> Iterator[Routed]:
    """Yield four hosts, with the controller on their router. It does not resolve their names."""
    with routed(4) as network:
        controller.reboot()
        yield network


@pytest.fixture
def without_systemd(tmp_path: Path) -> Iterator[tuple[Machine, Routed]]:
    """Yield a controller that needs no container, and the four hosts on its router."""
    with routed(4) as network, machine(Ansible(tmp_path), seconds=600) as host:
        host.install_as_documented()
        yield host, network


def _output(host: SshMachine, script: str) -> str:
    with suppress(subprocess.CalledProcessError):
        return host.run("sh", "-c", script).strip()
    return ""


def _journal(controller: Booted, name: str) -> str:
    text = controller.ok("journalctl", "--unit", f"{name}.service")
    assert COOKIE not in text
    return text


def _assert_pause_reaches_the_schedule(reader: Reader, controller: Booted, topology: str) -> None:
    pause = f"ansible-playbook -i {topology}.cluster.yml selfheal.cluster.pause"
    output = reader.run(f"{pause} -e for=1h -e why=by-hand")
    assert "WARNING" not in output
    assert f"This applies to the schedule 'heal-{topology}'" in output
    wait_until(lambda: "by-hand" in _journal(controller, f"heal-{topology}"), TIMEOUT, "the schedule to see the pause")
    reader.run(f"{pause} -e for=0")


def _assert_next_command_uninstalls(reader: Reader, controller: Booted) -> None:
    reader.follow_to_command()
    assert controller.ok("find", "/etc", "/var/lib", "-name", "*heal*", "!", "-path", "*/systemd/timers/*") == ""


def _peers(host: SshMachine) -> str:
    return _output(host, "sh /etc/chat rpc 'IO.inspect(Enum.sort(Node.list()))' 2>/dev/null")


def _wait_for_peers(host: SshMachine, others: Sequence[SshMachine]) -> None:
    expected = "[" + ", ".join(f":chat@{one.name}" for one in others) + "]"
    wait_until(lambda: _peers(host) == expected, TIMEOUT, f"{host.name} to have the peers {expected}")


@contextmanager
def _application_page(
    controller: Booted | Machine, net: Routed, home: Path
) -> Generator[tuple[Reader, list[SshMachine]]]:
    """Start the Elixir guide's release on each host, and follow the page up to its schedule."""
    (home / "mix.exs").write_text(files(guide("elixir"))["mix.exs"])
    subprocess.run(["env", f"HOME={home}", "MIX_ENV=prod", "mix", "release", "--quiet"], cwd=home, check=True)
    chat = f"env LC_ALL=C.UTF-8 RELEASE_COOKIE={COOKIE} RELEASE_TMP=/run {home}/_build/prod/rel/chat/bin/chat"
    with ssh_machines(net, home / "machines", "web", f"exec {chat} start") as hosts:
        for host in hosts:
            host.run("sh", "-c", f"echo 'exec {chat} \"$@\"' >/etc/chat")
            host.systemctl("start")
        become = {"ANSIBLE_BECOME_METHOD": "su"} if isinstance(controller, Machine) else {}
        reader = Reader(guide("start_application"), controller.run, home / "machines", **become)
        reader.write_secret("inventory/group_vars/chat/vault.yml", "chat_cookie", COOKIE)
        for host in hosts:
            _wait_for_peers(host, [])
        reader.follow()  # converge
        _wait_for_peers(hosts[0], hosts[1:3])
        yield reader, hosts


def _restart_with_long_name(host: SshMachine, cookie: str) -> None:
    settings = f"RELEASE_DISTRIBUTION=name RELEASE_NODE=chat@{host.address} RELEASE_COOKIE={cookie}"
    host.systemctl("stop")
    host.run("sed", "-i", f"s/RELEASE_COOKIE={COOKIE}/{settings}/", "/etc/service", "/etc/chat")
    host.systemctl("start")


def _follow_replacement(reader: Reader, hosts: Sequence[SshMachine]) -> None:
    """Follow "Add or remove a host", with a run by hand in place of the loop."""
    (edit,) = (block.text.splitlines()[0] for block in guide("start_application") if "sed -i" in block)
    reader.run(for_test_network(edit))
    assert "-e converge_remove=chat@web3" in reader.run(playbook_commands(guide("start_application"))[0])
    _wait_for_peers(hosts[3], hosts[:3])
    reader.skip_to("converge_remove")
    reader.follow_to_command()
    _wait_for_peers(hosts[3], hosts[:2])
    _wait_for_peers(hosts[2], [])


def _follow_stages(reader: Reader, controller: Machine, hosts: Sequence[SshMachine]) -> None:
    """Follow "Staging and production" with two hosts for each stage, and with cron in place of the loops."""
    loop = files(guide("start_application"))["app.schedule.yml"]
    reader.write("app.schedule.yml", loop.replace("schedule_loop: true\n", "").replace("systemd", "cron"))
    reader.skip_to("inventories/")
    stages = {"staging": ("chat.staging.example.net", hosts[:2]), "production": ("chat.example.net", hosts[2:])}
    for stage, (_name, pair) in stages.items():
        cookie = f"THECOOKIEOF{stage.upper()}"
        listed = "".join(f"{host.name} ansible_host={host.address}\n" for host in pair)
        reader.write(f"inventories/{stage}/hosts.ini", f"[chat]\n{listed}")
        reader.write_secret(f"inventories/{stage}/group_vars/chat/vault.yml", "chat_cookie", cookie)
        for host in pair:
            _restart_with_long_name(host, cookie)
    for host in hosts:
        wait_until(partial(_output, host, "epmd -names | grep chat"), TIMEOUT, f"the node on {host.name}")
    controller.run("rm", "-f", "/etc/resolv.conf")  # it may be a link
    controller.write("/etc/resolv.conf", "nameserver 127.0.0.1\n")

    records = {name: [pair[0].address] for name, pair in stages.values()}
    with nameserver(records, address="127.0.0.1", port=53, zones=("example.net",)) as dns:
        assert not OUR_WARNING.search(reader.follow_to_command())  # both schedules
        paused = reader.follow_to_command()
        assert re.findall(r"heal-(staging|production)", paused) == ["staging"]
        assert reader.is_done
        for stage, (name, pair) in stages.items():
            dns.set_addresses(name, [host.address for host in pair])
            output = reader.run(f"/etc/selfheal/heal-{stage}/run; cat /var/lib/selfheal/heal-{stage}/output")
            assert ("paused" in output) == (stage == "staging"), output
    assert _peers(hosts[0]) == "[]"
    assert _peers(hosts[2]) == f'[:"chat@{hosts[3].address}"]'


@pytest.mark.long
@pytest.mark.runs(
    "start_application.rst", "ini", "app.cluster.yml", "yml selfheal.cluster.converge", "3 of 3", "inventories/"
)
def test_application_page_connects_the_nodes_and_heals_each_stage(
    without_systemd: tuple[Machine, Routed], tmp_path: Path
) -> None:
    controller, net = without_systemd
    with _application_page(controller, net, tmp_path) as (reader, hosts):
        _wait_for_peers(hosts[2], hosts[:2])
        _follow_replacement(reader, hosts)
        _follow_stages(reader, controller, hosts)


@pytest.mark.long
@pytest.mark.booted
@pytest.mark.runs("start_application.rst", "ini", "text", "app.schedule.yml", "restart_app.yml", "hooks/chat.yml")
@pytest.mark.runs("start_application.rst", "-i app.cluster.yml", "add -K", "sed -i", "on_event", "schedule_state")
def test_application_page_leads_to_a_loop_that_connects_the_nodes(
    controller: Booted, net: Routed, tmp_path: Path
) -> None:
    with _application_page(controller, net, tmp_path) as (reader, (first, second, third, fourth)):
        assert not OUR_WARNING.search(reader.follow())  # the loop
        second.systemctl("restart")
        _wait_for_peers(second, [first, third])
        _assert_pause_reaches_the_schedule(reader, controller, "app")

        reader.run("touch /dev/shm/of-another-process")
        assert not OUR_WARNING.search(reader.follow())  # rolling
        reader.follow_to_command()  # web4 replaces web3
        _wait_for_peers(fourth, [first, second, third])
        wait_until(lambda: "converge_remove" in _journal(controller, "heal-app"), TIMEOUT, "the loop's warning")
        reader.follow_to_command()  # web3 is named
        _wait_for_peers(fourth, [first, second])
        _wait_for_peers(third, [])

        reader.follow_chat_section()
        assert "chatroom: whole: " in reader.follow_to_command()  # check
        _assert_next_command_uninstalls(reader, controller)
        assert controller.exists("/dev/shm/of-another-process")
        assert _peers(first) == "[:chat@web2, :chat@web4]"


def _rabbitmq(command: str) -> str:
    settings = f"HOME=/var/lib LC_ALL=C.UTF-8 RABBITMQ_LOG_BASE=/var/lib RABBITMQ_PLUGINS_DIR={plugins_directory()}"
    return (
        f"env {settings} RABBITMQ_ENABLED_PLUGINS= RABBITMQ_MNESIA_BASE=/var/lib/data {commands_directory()}/{command}"
    )


def _start_brokers(brokers: Sequence[SshMachine]) -> None:
    for host in brokers:
        host.run("sh", "-c", f"umask 077; echo {COOKIE} >/var/lib/.erlang.cookie")
        host.run("sh", "-c", "echo 'loopback_users = none' >/etc/rabbitmq/rabbitmq.conf")
        host.systemctl("start")
    is_running = _rabbitmq("rabbitmqctl eval 'rabbit:is_running().' 2>/dev/null | grep true")
    for host in brokers:
        wait_until(partial(_output, host, is_running), TIMEOUT, f"RabbitMQ on {host.name}")


@contextmanager
def _rabbitmq_page(controller: Booted | Machine, net: Routed, home: Path) -> Generator[tuple[Reader, list[SshMachine]]]:
    """Form a cluster with a quorum queue on the first three hosts, and follow the page up to its schedule."""
    with ssh_machines(net, home / "machines", "mq", f"exec {_rabbitmq('rabbitmq-server')}") as hosts:
        _start_brokers(hosts[:3])
        for host in hosts[1:3]:
            for command in ("stop_app", "join_cluster rabbit@mq1", "start_app"):
                host.run("sh", "-c", _rabbitmq(f"rabbitmqctl {command}"))
        with amqp.client(hosts[0].address) as client:
            client.declare("orders", "quorum")
            client.publish("orders", b"kept")
        reader = Reader(guide("start_rabbitmq"), controller.run, home / "machines")
        reader.write_secret("inventory/group_vars/rabbitmq/vault.yml", "rabbitmq_cookie", COOKIE)
        reader.follow()  # status
        yield reader, hosts


@pytest.mark.long
@pytest.mark.runs("start_rabbitmq.rst", "ini", "queue.cluster.yml", "selfheal.cluster.status", "3 of 3 connected\n")
def test_rabbitmq_page_shows_the_cluster(without_systemd: tuple[Machine, Routed], tmp_path: Path) -> None:
    with _rabbitmq_page(*without_systemd, tmp_path) as (_reader, hosts), amqp.client(hosts[2].address) as client:
        assert client.take("orders") == b"kept"


@pytest.mark.long
@pytest.mark.booted
@pytest.mark.runs("start_rabbitmq.rst", "ini", "yaml+jinja", "text", "ansible-playbook")
def test_rabbitmq_page_leads_to_a_schedule_and_a_replaced_broker(
    controller: Booted, net: Routed, tmp_path: Path
) -> None:
    with _rabbitmq_page(controller, net, tmp_path) as (reader, (_first, _second, third, fourth)):
        assert not OUR_WARNING.search(reader.follow())  # the schedule
        wait_until(lambda: "whole" in _journal(controller, "heal-queue"), TIMEOUT, "a scheduled run")
        _assert_pause_reaches_the_schedule(reader, controller, "queue")
        assert not OUR_WARNING.search(reader.follow())  # rolling

        third.power_off()
        _start_brokers([fourth])
        refusal = reader.follow_to_command(is_refused=True)
        (command,) = re.findall(r"^To remove rabbit@mq3 .*, run: (.*)$", refusal, re.MULTILINE)
        reader.compare(reader.run(command))
        replicas = _output(fourth, _rabbitmq("rabbitmqctl list_queues --silent members"))
        assert sorted(re.findall(r"mq\d", replicas)) == ["mq1", "mq2", "mq4"]
        with amqp.client(fourth.address) as client:
            assert client.take("orders") == b"kept"

        reader.follow_to_command()  # the new inventory for the schedule
        reader.follow_chat_section()
        _assert_next_command_uninstalls(reader, controller)
        assert reader.is_done
