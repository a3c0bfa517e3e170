# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An inventory script whose answers a test controls.

script = InventoryScript(tmp_path / "chat.sh")
script.lists(["127.0.0.2", "127.0.0.3"])          # hosts of the group chat_servers, with these addresses
script.once(script.listing(["127.0.0.2"]))        # shell code for the next call only
script.runs("exit 1")
"""

import json
import shlex
from collections.abc import Iterable, Mapping
from pathlib import Path

GROUP = "chat_servers"


def write_script(path: Path, code: str) -> Path:
    """Write an executable shell script. The file is replaced in one step, since a loop may be running it."""
    draft = path.with_name(f".{path.name}")
    draft.write_text(f"#!/bin/sh\n{code}\n")
    draft.chmod(0o755)
    return draft.replace(path)


def printing(value: object) -> str:
    """Return shell code that prints the value as JSON."""
    return f"printf '%s' {shlex.quote(json.dumps(value))}"


def fact_cache(directory: Path, facts: Mapping[str, Mapping[str, object]]) -> list[Path]:
    """Write each host's facts as the cache plugin ``jsonfile`` does, and return the files."""
    directory.mkdir()
    for host, values in facts.items():
        (directory / f"s1_{host}").write_text(json.dumps({"__payload__": json.dumps(values)}))
    return list(directory.iterdir())


class InventoryScript:
    def __init__(self, path: Path) -> None:
        self.path = path
        self._once = path.with_name(f".{path.name}.once")

    @staticmethod
    def listing(addresses: Iterable[str], **variables: object) -> str:
        """Return shell code that lists a host for each address."""
        hosts = {f"host-{address.replace('.', '-')}": {"ansible_host": address, **variables} for address in addresses}
        return printing({GROUP: {"hosts": list(hosts)}, "_meta": {"hostvars": hosts}})

    def lists(self, addresses: Iterable[str], **variables: object) -> None:
        self.runs(self.listing(addresses, **variables))

    def runs(self, code: str) -> None:
        once = shlex.quote(str(self._once))
        write_script(self.path, f'if [ -e {once} ]; then code=$(cat {once}); rm {once}; eval "$code"; exit; fi\n{code}')

    def once(self, code: str) -> None:
        self._once.write_text(code)

    @property
    def has_pending_answer(self) -> bool:
        """Whether the code of :meth:`once` has not run yet."""
        return self._once.exists()
