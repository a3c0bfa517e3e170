# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follows the Elixir guide: builds its release, starts three nodes, and converges them.

The addresses and the cookie path are replaced. libcluster and dns_cluster cannot be installed without hex.pm, so one
node makes their connect calls itself.
"""

import os
import re
import signal
import subprocess
from collections.abc import Generator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path

import pytest

from tests.harness.ansible.command import Ansible
from tests.harness.docs.code_blocks import SHELL, guide
from tests.harness.erlang.beam import COOKIE
from tests.harness.loopback import loopback_addresses
from tests.harness.waiting import wait_until

MEMBERSHIP = "selfheal.cluster.membership"
START, RPC = "bin/chat start", "bin/chat rpc"
CALLS = """
spawn(fn ->
  Process.register(self(), :calls)
  for round <- Stream.iterate(1, &(&1 + 1)) do
    names = for name <- ~w[{names}], do: String.to_atom(name)
    for name <- names -- [Node.self() | Node.list(:visible)], do: Node.connect(name)
    for name <- names -- [Node.self() | :erlang.nodes(:connected)], do: :net_kernel.connect_node(name)
    :persistent_term.put(:rounds, round)
    Process.sleep(50)
  end
end)
"""
"""Elixir code that keeps connecting to the given names, as dns_cluster and libcluster do."""
WATCH = """
spawn(fn ->
  Process.register(self(), :watch)
  :net_kernel.monitor_nodes(true)
  lost = fn lost, seen ->
    receive do
      {:nodedown, name} -> lost.(lost, [name | seen])
      {:read, from} -> send(from, {:lost, seen}) && lost.(lost, seen)
      _up -> lost.(lost, seen)
    end
  end
  lost.(lost, [])
end)
"""
LOST = "send(:watch, {:read, self()}); receive do {:lost, names} -> IO.inspect(names) end"


class Page:
    """The guide's files and commands, adapted to a test directory and loopback addresses."""

    def __init__(self, directory: Path, addresses: Sequence[str]) -> None:
        self._directory = directory
        self._addresses = addresses
        self._blocks = guide("elixir")
        self._cookie = directory / "cookie"
        self._cookie.write_text(COOKIE)
        self._environment = {**os.environ, "HOME": str(directory), "LC_ALL": "C.UTF-8"}
        for block in self._blocks:
            if block.file:
                file = directory / block.file
                file.parent.mkdir(parents=True, exist_ok=True)
                file.write_text(self._localized(block.content))

    def commands(self, text: str) -> str:
        """Return the shell block that contains the text."""
        (found,) = [block for block in self._blocks if block.language in SHELL and text in block.text]
        return self._localized(found.text)

    def run(self, script: str) -> str:
        done = self._shell(script)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    @contextmanager
    def node(self, address: str) -> Generator[None]:
        """Run the release on this address, and kill it on exit."""
        script = self.commands(START).replace(self._addresses[0], address)
        devnull = subprocess.DEVNULL
        with subprocess.Popen(
            ["bash", "-ec", script],
            cwd=self._directory,
            env=self._environment,
            stdin=devnull,
            stdout=devnull,
            start_new_session=True,
        ) as release:
            try:
                yield
            finally:
                os.killpg(release.pid, signal.SIGKILL)

    def rpc(self, address: str, code: str = "IO.inspect(Node.list())") -> str:
        """Evaluate Elixir code on a node and return its output."""
        exports = self.commands(START).splitlines()[0].replace(self._addresses[0], address)
        command = re.sub(r"rpc .*", r'rpc "$CODE"', self.commands(RPC))
        return self.run(f"CODE=$(cat <<'END'\n{code}\nEND\n)\n{exports}\n{command}")

    def responds(self, address: str) -> bool:
        exports = self.commands(START).splitlines()[0].replace(self._addresses[0], address)
        return self._shell(f"{exports}\n{self.commands(RPC)}").returncode == 0

    def peers(self, address: str) -> set[str]:
        return set(re.findall(r"chat@[\d.]+", self.rpc(address)))

    def _shell(self, script: str) -> subprocess.CompletedProcess[str]:
        command = ["bash", "-ec", script]
        return subprocess.run(
            command, cwd=self._directory, env=self._environment, text=True, capture_output=True, check=False
        )

    def _localized(self, text: str) -> str:
        for number, address in enumerate(self._addresses, start=1):
            text = text.replace(f"10.0.0.{number}", address)
        return text.replace("/etc/chat/cookie", str(self._cookie))


@pytest.mark.long
@pytest.mark.timeout(1800)
@pytest.mark.runs("elixir.rst")
def test_documented_release_forms_a_cluster(ansible: Ansible, tmp_path: Path) -> None:
    addresses = loopback_addresses(3)
    names = [f"chat@{address}" for address in addresses]
    page = Page(tmp_path, addresses)
    inventory = tmp_path / "chat.cluster.yml"

    def converge(*options: str) -> Mapping[str, object]:
        words = page.commands("ansible-playbook").split()
        return ansible.run(words[0], *words[1:], *options).ok().of("chat", MEMBERSHIP)

    page.run(page.commands("mix release"))
    with ExitStack() as stack:
        for address in addresses:
            stack.enter_context(page.node(address))
        for address in addresses:
            wait_until(partial(page.responds, address), 120, f"the release on {address}")
        assert converge()["changed"] is True
        for address, name in zip(addresses, names, strict=False):
            assert page.peers(address) == {*names} - {name}

        page.rpc(addresses[0], WATCH)
        page.rpc(addresses[0], CALLS.format(names=" ".join(names[:2])))
        assert converge()["changed"] is False
        assert page.rpc(addresses[0], LOST).strip() == "[]"
        inventory.write_text(inventory.read_text().replace(f", {names[2]}]", "]"))
        assert converge()["removable"] == [names[2]]
        assert converge("-e", f"converge_remove={names[2]}")["pruned"] == [{"observer": names[2], "node": names[2]}]
        rounds = "IO.inspect(:persistent_term.get(:rounds))"
        before = int(page.rpc(addresses[0], rounds))
        wait_until(lambda: int(page.rpc(addresses[0], rounds)) > before + 5, 60, "more calls")
        assert page.peers(addresses[0]) == {names[1]}
        assert page.rpc(addresses[0], LOST).strip() == f'[:"{names[2]}"]'
        assert page.peers(addresses[2]) == set()
