# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The list of the mutants that need no test, each with its reason."""

from collections.abc import Iterator
from itertools import product
from pathlib import Path
from typing import NamedTuple

import yaml

from .mutant import Key

DIRECTORY = Path("tests/mutants/equivalent")


class Entry(NamedTuple):
    """One mutant, or all mutants of a line, a function, a class or a file: the narrower fields are then empty."""

    file: str
    function: str = ""
    original: str = ""
    mutated: str = ""
    occurrence: int = 1

    def format(self) -> str:
        fields = {name: value for name, value in self._asdict().items() if value != self._field_defaults.get(name)}
        return yaml.safe_dump([fields], sort_keys=False, width=100, allow_unicode=True).rstrip()


def entries_that_cover(key: Key) -> set[Entry]:
    parts = key.function.split(".")
    enclosing = (Entry(key.file, ".".join(parts[:length])) for length in range(len(parts) + 1))
    return {Entry(*key), Entry(*key._replace(mutated="")), *enclosing}


def read_entries() -> Iterator[Entry]:
    """Yield the listed entries. A field with a list of values gives one entry for each value."""
    for path in sorted(DIRECTORY.glob("*.yml")):
        for fields in yaml.safe_load(path.read_text()):
            if not fields.pop("reason", ""):
                raise SystemExit(f"{path}: an entry of {fields.get('function', fields['file'])} has no reason.")
            for values in product(*(one if isinstance(one, list) else [one] for one in fields.values())):
                yield Entry(**dict(zip(fields, values, strict=True)))
