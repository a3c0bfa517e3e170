# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a recipe from docs/examples on real Erlang nodes.

recipe = Recipe(ansible, tmp_path, "ec2", nodes)          # a copy of docs/examples/ec2
recipe.replace("10.0.0.1", nodes[0].address)              # a value that users replace
recipe.converges(nodes[:3])
recipe.fails("expected error text")
"""

from collections.abc import Generator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import COMPLETE

from tests.harness.ansible import background
from tests.harness.ansible.command import RUNNER, Ansible, Run
from tests.harness.erlang.beam import COOKIE, Beam, is_whole, write_cookie
from tests.harness.erlang.clusters import clear_link_events, lost_links
from tests.harness.paths import ROOT

EXAMPLES = ROOT / "docs" / "examples"
_CONVERGE = "selfheal.cluster.converge"
_MEMBERSHIP = "selfheal.cluster.membership"


class Recipe:
    def __init__(self, ansible: Ansible, directory: Path, name: str, nodes: Sequence[Beam], **environment: str) -> None:
        """Copy the recipe to a test directory.

        :param nodes: unconnected nodes, which are watched for lost links.
        """
        self.directory = directory / name
        self._ansible = ansible
        self._nodes = nodes
        self._environment = environment
        self.directory.mkdir()
        for file in (EXAMPLES / name).iterdir():
            (self.directory / file.name).write_text(file.read_text())
        self._inventory = ("-i", str(self.directory / "chat.cluster.yml"))
        self.replace("/etc/chat/cookie", str(write_cookie(directory, COOKIE)))
        self.replace("9100", str(nodes[0].port))

    def replace(self, old: str, new: str) -> None:
        """Replace text in the recipe's files. At least one file must contain it."""
        files = [file for file in self.directory.iterdir() if old in file.read_text()]
        assert files, f"{old} is nowhere in the recipe"
        for file in files:
            file.write_text(file.read_text().replace(old, new))

    def run(self, *playbook: str) -> Run:
        """Run a playbook, by default converge, on the recipe's cluster file."""
        return self._ansible.playbook(*(playbook or (_CONVERGE,)), *self._inventory, **self._environment)

    @contextmanager
    def loop(self, *arguments: str) -> Generator[background.Run]:
        """Run the converge playbook in the background, with these arguments."""
        ansible = Ansible(self._ansible.home, **self._environment)
        with background.run_playbook(ansible, _CONVERGE, *self._inventory, *arguments) as running:
            try:
                yield running
            finally:
                running.descendants()

    def converges(self, to: Sequence[Beam], pruned: Sequence[Beam] = ()) -> dict[str, Any]:
        """Run the recipe, and assert that it converges and cuts only the links of the pruned nodes."""
        clear_link_events(self._nodes)
        result = _results(self.run().ok())[-1]
        assert (result["status"], result["converged"]) == (COMPLETE, True), result
        assert {action["node"] for action in result["pruned"]} == {node.name for node in pruned}
        assert is_whole(to)
        assert lost_links(to, but=pruned) == {}
        return result

    def fails(self, *reasons: str, playbook: tuple[str, ...] = ()) -> Run:
        """Run the recipe, and assert that it fails with these texts, changes nothing and cuts no link."""
        clear_link_events(self._nodes)
        run = self.run(*playbook)
        assert run.code != 0, run.output
        for reason in reasons:
            assert reason in run.text, run.output
        assert not any(result.get("changed") for result in _results(run))
        assert lost_links(self._nodes) == {}
        return run


def _results(run: Run) -> list[dict[str, Any]]:
    return [dict(line["result"]) for line in run.results if line["action"] in (_MEMBERSHIP, RUNNER)]
