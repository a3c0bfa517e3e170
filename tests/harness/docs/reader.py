# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follows a page of the manual as an ordinary user, whose SSH key and Vault password are in the home directory.

The page's addresses and its SSH user are replaced. The installation in /opt/ansible is left to the controller, because
there is no package index here.
"""

import re
import subprocess
from collections.abc import Callable, Iterable
from itertools import dropwhile
from pathlib import Path

from ansible.parsing.vault import VaultLib, VaultSecret

from tests.harness.ansible.command import SLOW_POLLING
from tests.harness.ansible.forked import FAST_START
from tests.harness.docs.code_blocks import SHELL, Block, files, guide
from tests.harness.http_service import running
from tests.harness.receiver import Receiver

USER = "alice"
_UID = 41871
_HOME = f"/var/home/{USER}"
VAULT_PASSWORD = "the-password-of-the-vault"
_REPLACED = {"10.0.2.": "10.64.0.", "192.0.2.": "10.65.0.", "remote_user = deploy": "remote_user = root"}
_REPLACED["[defaults]\n"] = SLOW_POLLING


class Reader:
    """The user, with an empty project.

    :param run_as_root: runs a command on the controller.
    :param keys: the directory of :func:`~tests.harness.ssh_machines.ssh_machines`.
    :param environment: more variables for the user's commands.
    """

    def __init__(
        self,
        page: Iterable[Block],
        run_as_root: Callable[..., subprocess.CompletedProcess[str]],
        keys: Path,
        **environment: str,
    ) -> None:
        self._blocks = iter(page)
        self._commands: list[str] = []
        self._run_as_root = run_as_root
        self._secrets = [VAULT_PASSWORD]
        self._environment = {"HOME": _HOME, "USER": USER, "LANG": "C.UTF-8", "PATH": "/opt/ansible/bin:/usr/bin:/bin"}
        self._environment |= FAST_START | environment
        create = f"id {USER} || useradd --uid {_UID} --home-dir {_HOME} {USER}; "
        create += f"rm -rf {_HOME}; install -d -m 700 -o {USER} {_HOME} {_HOME}/project"
        done = run_as_root("sh", "-ec", create)
        assert done.returncode == 0, done.stdout
        self.write("../.vault-password", VAULT_PASSWORD)
        self.write("../.ssh/id_ed25519", (keys / "user_key").read_text())
        self.write("../.ssh/known_hosts", f"* {(keys / 'host_key.pub').read_text()}")

    def activate(self, environment: str) -> None:
        """Take Ansible from this virtual environment in the home directory, and not from /opt/ansible."""
        self._environment["PATH"] = f"{_HOME}/{environment}/bin:/usr/bin:/bin"

    def write(self, name: str, text: str) -> None:
        self.run('umask 077; mkdir -p "$(dirname "$1")"; printf %s "$2" >"$1"', name, text)

    def write_secret(self, name: str, variable: str, secret: str) -> None:
        """Write a Vault file with one variable. From now on, no output may contain the secret."""
        self._secrets.append(secret)
        self.write(name, VaultLib().encrypt(f"{variable}: {secret}", VaultSecret(VAULT_PASSWORD.encode())).decode())

    def follow(self) -> str:
        """Follow the page through its next commands, compare their output with the page's, and return it."""
        output = self.follow_to_command()
        self.compare(output)
        return output

    def follow_to_command(self, is_refused: bool = False) -> str:
        """Write the files up to the next commands, run those, and return their output."""
        for block in self._blocks:
            if block.file:
                self.write(block.file, for_test_network(block.content))
            else:
                assert block.language in SHELL, f"{block}: this output was not compared"
                self._commands += playbook_commands([block])
                return self.run(for_test_network(block.text), fails=is_refused)
        raise AssertionError("the page has no further command")

    def skip_to(self, words: str) -> None:
        """Skip the blocks before the first one that has these words."""
        self._blocks = dropwhile(lambda block: words not in block, self._blocks)

    def follow_chat_section(self) -> None:
        """Install the manual's chat hook, and assert that the hook and all earlier commands work together."""
        # A removal by name is made once. The schedule's state is newer, and does not know that member.
        earlier = dict.fromkeys(re.sub(r" -e converge_remove=\S+", "", one) for one in self._commands)

        def count_tests() -> int:
            return sum("this is a test" in one["text"] for one in receiver.posts)

        with running(Receiver()) as receiver:
            self.write_secret("inventory/group_vars/all/chat.yml", "chat_webhook", f"{receiver.url}/token")
            self.write("hooks/chat.yml", files(guide("hooks"))["hooks/chat.yml"])
            self.follow_to_command()
            assert count_tests() == 1
            for command in earlier:  # each installation sends another test event
                self.run(command)
            before = count_tests()
            # The runs of converge may have had no event for the chat.
            inventories = {one.partition(" selfheal.cluster.")[0] for one in earlier if ".converge" in one}
            for command in inventories:
                self.run(f"{command} selfheal.cluster.test_event")
        assert count_tests() == before + len(inventories)

    def compare(self, output: str) -> None:
        """Assert that the output has all lines of the page's next block."""
        block = next(self._blocks)
        missing = set(_stable_lines(for_test_network(block.text))).difference(_stable_lines(output))
        assert not missing, f"{block}: {missing}:\n{output}"

    @property
    def is_done(self) -> bool:
        return next(self._blocks, None) is None

    def run(self, script: str, *arguments: str, fails: bool = False) -> str:
        """Run a script in the project's directory, assert that it succeeds or fails, and return its output."""
        as_user = ("setpriv", "--reuid", USER, "--regid", USER, "--init-groups", "env", "-i", "-C", f"{_HOME}/project")
        variables = (f"{name}={value}" for name, value in self._environment.items())
        done = self._run_as_root(*as_user, *variables, "bash", "-ec", script, "bash", *arguments)
        assert bool(done.returncode) == fails, f"{script}\n{done.stdout}"
        assert not [secret for secret in self._secrets if secret in done.stdout]
        return done.stdout


def playbook_commands(page: Iterable[Block]) -> list[str]:
    """Return each call of ``ansible-playbook``, without its comment."""
    text = "".join(block.text for block in page if block.language in SHELL).replace("\\\n", "")
    return [one.strip() for one in re.findall(r"^ansible-playbook [^#\n]*", text, re.MULTILINE)]


def for_test_network(text: str) -> str:
    for shown, used in _REPLACED.items():
        text = text.replace(shown, used)
    return text


def _stable_lines(text: str) -> list[str]:
    """Return the lines without what differs between runs: ids, versions, positions, durations, joins and widths."""
    varying = r"\b[0-9a-f]{13,16}\b|(?<![\d.])[34]\.\d+\.\d+\b|\b[\d.]+ s\b|\b[\d.]+ kB( +\d+){3}|(?<=; joined ).*"
    return [" ".join(re.sub(varying, "_", line).split()) for line in text.splitlines()]
