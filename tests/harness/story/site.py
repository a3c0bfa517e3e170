# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The finished project of start_application.rst, five machines with SSH and Erlang, and the hook's receivers.

It needs root. The test's thread is on the machines' router, so only a task on the controller reaches a receiver.
"""

import re
from collections.abc import Generator, Sequence
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

from ansible.parsing.vault import VaultLib, VaultSecret

from tests.harness.docs.code_blocks import files, guide
from tests.harness.docs.reader import VAULT_PASSWORD, for_test_network
from tests.harness.erlang.beam import COOKIE, NO_BUSY_WAITING
from tests.harness.etcd_networks import routed
from tests.harness.http_service import running
from tests.harness.receiver import Receiver
from tests.harness.ssh_machines import SshMachine, ssh_machines
from tests.harness.waiting import wait_until

PAGE = guide("start_application")
TIMEOUT = 240
DELEGATED = ("member_joined", "member_left", "left", "verdict_changed", "test")
"""The events for which the hook delegates a task. The last two have no node."""
_TOKEN = "the-token-of-the-chat"
_NEW_COOKIE = "the-cookie-after-the-rotation"
SECRETS = (COOKIE, _NEW_COOKIE, VAULT_PASSWORD, _TOKEN)
_NODE = f"""
export HOME=/var/lib
cd && umask 077 && echo {COOKIE} >.erlang.cookie
exec erl -noinput -sname chat +S 1:1 {" ".join(NO_BUSY_WAITING)} -eval 'net_kernel:monitor_nodes(true),
    (fun Loop() ->
        file:write_file("draft", lists:join(" ", [atom_to_list(N) || N <- [node() | nodes()]])),
        file:rename("draft", "members"),
        receive _ -> Loop() end
    end)()'
"""
_TASKS = """
- name: Work on the node's host
  ansible.builtin.command: hostname
  delegate_to: "{{ item }}"
  loop: "{{ [converge_event.host] | select }}"
  ignore_unreachable: true
  when: converge_event.event in %s
  register: on_host

- name: Record the event
  ansible.builtin.uri:
    url: %s
    method: POST
    body_format: json
    body: "{{ converge_event | combine({'results': on_host.results | default([]) | reject('skipped')}) }}"
"""


class Site:
    """``files`` is the project, which a place reads whenever it is published. ``secrets`` describes its Vault files."""

    def __init__(self, directory: Path, machines: list[SshMachine], chat: Receiver, receiver: Receiver) -> None:
        self.directory, self.machines, self.chat, self.receiver = directory, machines, chat, receiver
        self.keys = machines[0].root.parent
        shown = files(block for block in PAGE if "inventories/" not in block)  # the stages are another project
        self.files = {name: for_test_network(text) for name, text in shown.items()}
        for line, name in re.findall(r"^echo '(.*)' >> (\S+)$", "".join(one.text for one in PAGE), re.MULTILINE):
            self.files[name] += f"{line}\n"
        self.files["hooks/chat.yml"] += _TASKS % (list(DELEGATED), receiver.url)
        self.files["ansible.cfg"] += "timeout = 60\n"  # for SSH on a busy machine
        self.secrets = {
            "inventory/group_vars/chat/vault.yml": ("chat_cookie", COOKIE),
            "inventory/group_vars/all/vault.yml": ("chat_webhook", f"{chat.url}/{_TOKEN}"),
        }
        self._encrypt_secrets()

    def _encrypt_secrets(self) -> None:
        for name, secret in self.secrets.items():
            self.files[name] = VaultLib().encrypt(": ".join(secret), VaultSecret(VAULT_PASSWORD.encode())).decode()

    def rotate_cookie(self, hosts: Sequence[SshMachine]) -> None:
        """Restart these nodes with another cookie, and put that into the project."""
        for host in hosts:
            service = host.root / "etc/service"
            service.write_text(service.read_text().replace(COOKIE, _NEW_COOKIE))
            restart(host)
        self.secrets["inventory/group_vars/chat/vault.yml"] = ("chat_cookie", _NEW_COOKIE)
        self._encrypt_secrets()

    def list_hosts(self, hosts: Sequence[SshMachine]) -> None:
        self.files["inventory/hosts.ini"] = "[chat]\n" + "".join(f"{h.name} ansible_host={h.address}\n" for h in hosts)

    def add_ssh_files(self) -> None:
        """Keep the SSH key and the host keys in the project, as schedule.rst advises."""
        self.files["ssh/deploy_key"] = (self.keys / "user_key").read_text()
        self.files["ssh/known_hosts"] = f"* {(self.keys / 'host_key.pub').read_text()}"
        self.files["ansible.cfg"] += "private_key_file = ssh/deploy_key\n"
        self.files["ansible.cfg"] += "[ssh_connection]\nssh_common_args = -o UserKnownHostsFile=ssh/known_hosts\n"


def node_of(host: SshMachine) -> str:
    return f"chat@{host.name}"


def members_on(host: SshMachine) -> list[str]:
    """Return the host's node and its peers, as that node has recorded them."""
    return sorted((host.root / "lib/members").read_text().split())


def restart(host: SshMachine) -> None:
    host.systemctl("stop")
    (host.root / "lib/members").unlink(missing_ok=True)
    host.systemctl("start")
    wait_until((host.root / "lib/members").exists, TIMEOUT, f"the node on {host.name}")


@contextmanager
def running_site() -> Generator[Site]:
    with (
        TemporaryDirectory() as directory,  # a short path, for the sockets of ssh
        routed(5) as net,
        ssh_machines(net, Path(directory, "machines"), "web", _NODE) as machines,
        running(Receiver()) as chat,
        running(Receiver()) as receiver,
    ):
        for host in machines:
            restart(host)
        yield Site(Path(directory), machines, chat, receiver)
