# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster simulated with files, which the exec driver manages with ls, touch and rm."""

import os
import shlex
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import converge, inspect_cluster

from tests.harness.erlang.clusters import generated_list, run_once, with_warnings


class FileCluster:
    """A cluster in which each member is a directory and each link is a file, as in the exec driver's guide."""

    def __init__(self, directory: Path, count: int) -> None:
        self.directory = directory
        self.names = [f"10.0.0.{number}" for number in range(1, count + 1)]
        for name in self.names:
            (directory / name).mkdir()

    def topology(self, nodes: list[str] | None = None, **options: Any) -> dict[str, Any]:
        policy = {"scope": ["10.*"], "confirmation_interval": 0, **options.pop("policy", {})}
        return {
            "topology": "files",
            "strategy": "static",
            "config": {"nodes": self.names if nodes is None else nodes},
            "driver": "exec",
            "list_nodes": ["ls", f"{self.directory}/{{observer}}"],
            "connect": ["touch", *self._both_ends],
            "disconnect": ["rm", *self._both_ends],
            "policy": policy,
            **options,
        }

    @property
    def _both_ends(self) -> list[str]:
        return [f"{self.directory}/{{observer}}/{{node}}", f"{self.directory}/{{node}}/{{observer}}"]

    def heal(self, nodes: list[str] | None = None, *, check: bool = False, **options: Any) -> dict[str, Any]:
        return with_warnings(converge(parse_topology(self.topology(nodes, **options)), check, 5))

    def heal_after_deleting(self, nodes: list[str], **options: Any) -> dict[str, Any]:
        """Heal these nodes from a generated list, with a new state that has seen all nodes listed."""
        options["policy"] = {"absent_for": 0, **options.get("policy", {})}
        with TemporaryDirectory() as memory:
            for listed, inspects in ((self.names, True), (nodes, False)):
                wanted = parse_topology(self.topology(**generated_list(Path(memory), listed), **options))
                result = run_once(wanted, inspects=inspects, memory=memory)
        return result

    def peers(self, name: str) -> set[str]:
        return set(os.listdir(self.directory / name))

    @property
    def is_whole(self) -> bool:
        return all(self.peers(name) == set(self.names) - {name} for name in self.names)


def shell(script: str, *words: str) -> list[str]:
    """Return an exec driver command that runs a shell script. Braces in the script are escaped."""
    return ["sh", "-c", script.replace("{", "{{").replace("}", "}}"), "sh", *words]


def unreachable_reason(files: FileCluster, script: str, **options: Any) -> str:
    """Run ``script`` as the first member's ``list_nodes``, and return why that member is unreachable."""
    one = files.names[0]
    test = f'if [ "$1" = {one} ]; then {script}\nelse ls {shlex.quote(str(files.directory))}/"$1"; fi'
    result = inspect_cluster(parse_topology(files.topology(list_nodes=shell(test, "{observer}"), **options))).values
    assert set(result["views"]) == set(files.names[1:])
    assert set(result["unreachable_nodes"]) == {one}
    return str(result["unreachable_nodes"][one])
