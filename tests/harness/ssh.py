# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Machines that Ansible reaches over SSH, and a controller whose user has no sudo. It needs root.

    with routed(3) as net, ssh_machines(net, {address: reboot, ...}) as site:
        site.write("hosts.ini", f"web1 ansible_host={site.ssh_addresses[0]}")
        site.ansible.playbook("site.yml", "-i", "hosts.ini")

Each machine is a network namespace with an sshd that listens only on a second address. Its ``systemctl restart`` calls
the function for the machine's first address.
"""

import shutil
import subprocess
import sys
from collections.abc import Callable, Generator, Mapping
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.harness.ansible.command import Ansible
from tests.harness.ansible.forked import FAST_START_WORDS
from tests.harness.etcd_networks import Routed
from tests.harness.loopback import is_listening
from tests.harness.processes import killing, start_server
from tests.harness.rolling import service_manager
from tests.harness.schedule.machine import AS_NOBODY, machine
from tests.harness.starting import starting
from tests.harness.waiting import wait_until

_NOBODY = 65534
_WITH_RUN_DIRECTORY = 'mount -t tmpfs -o mode=755 run /run && mkdir /run/sshd && exec "$@"'


class Site:
    """``restarted``: the first address of each machine that has restarted, in order."""

    def __init__(self, ansible: Ansible, restarted: list[str]) -> None:
        self.ansible = ansible
        self.restarted = restarted
        self.ssh_addresses: list[str] = []
        self.servers: list[subprocess.Popen[bytes]] = []

    def write(self, name: str, text: str) -> None:
        path = self.ansible.home / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)


@contextmanager
def ssh_machines(net: Routed, restarts: Mapping[str, Callable[[], object]]) -> Generator[Site]:
    with ExitStack() as stack:
        home, remote = (Path(stack.enter_context(TemporaryDirectory())) for _place in range(2))
        programs, restarted = stack.enter_context(service_manager(restarts))
        key, host_key = home / "key", remote / "key"
        for path in (key, host_key):
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", path], check=True)
        for path in (home, key):
            shutil.chown(path, _NOBODY, _NOBODY)
        ansible = Ansible(
            home,
            ANSIBLE_REMOTE_USER="root",
            ANSIBLE_PRIVATE_KEY_FILE=str(key),
            ANSIBLE_PYTHON_INTERPRETER=sys.executable,
            ANSIBLE_PIPELINING="1",
            ANSIBLE_REMOTE_TEMP="~/remote",
            # A persistent connection would outlive the test.
            ANSIBLE_SSH_ARGS=f"-F none -o UserKnownHostsFile={home}/known_hosts -o KexAlgorithms=curve25519-sha256",
        )
        (home / "known_hosts").write_text(f"* {host_key.with_suffix('.pub').read_text()}")
        controller = stack.enter_context(machine(ansible))
        ansible.prefix = (*controller.prefix, *AS_NOBODY)
        site = Site(ansible, restarted)
        for address in restarts:
            listen = net.add_management_address(address)
            settings = {
                "ListenAddress": listen,
                "HostKey": host_key,
                "AuthorizedKeysFile": key.with_suffix(".pub"),
                "StrictModes": "no",
                "PidFile": "none",
                "SetEnv": f"HOME={remote} PATH={programs}:/usr/bin:/bin SERVICE_HOST={address} {FAST_START_WORDS}",
            }
            sshd = [str(shutil.which("sshd")), "-D", "-f", "none", *(f"-o{k}={v}" for k, v in settings.items())]
            private = ["unshare", "--mount", "sh", "-c", _WITH_RUN_DIRECTORY, "sh"]
            process = stack.enter_context(killing(start_server(sshd, prefix=[*net.prefix(address), *private])))
            site.ssh_addresses.append(listen)
            site.servers.append(process)
            with starting("sshd"):
                wait_until(partial(is_listening, listen, 22), 30, f"sshd at {listen}")
        yield site
