# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the table of each strategy's and driver's options into the manual. Run it with `make tables`.

A table follows a line that starts with "Options of ``NAME``". Names and defaults come from the options that the code
declares, and each description is the first sentence of the option's documentation. option_tables.yml has the cells that
cannot be derived in this way. A driver in _SIMILAR lists only its differences from another one.
A strategy or driver in _NAMES_ONLY gets a list of its options' names instead of a table.
"""

import re
import textwrap
from functools import cache
from pathlib import Path
from typing import Any

import yaml
from ansible_collections.selfheal.cluster.plugins.doc_fragments import discovery, membership
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers import registry as drivers
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies import registry as strategies

from tests.harness.docs.code_blocks import GUIDES

TABLE = re.compile(r"^Options of ``(\w+)``(?:.+\n)+(?:\n\.\. list-table::\n(?:\n?   .*\n)+)?", re.MULTILINE)
CELLS: dict[str, dict[str, str]] = yaml.safe_load(Path(__file__).with_suffix(".yml").read_text())
"""Cells by OPTION, or by NAME.OPTION for a single strategy or driver."""
_SIMILAR = dict.fromkeys(("ejabberd", "rabbitmq"), "erlang")
_NAMES_ONLY = {*strategies.NAMES, "exec"}
"""The strategies and drivers whose important options the manual's text explains. The plugin reference has the rest."""


def declared_options(name: str) -> dict[str, Any]:
    return dict((drivers if name in drivers.NAMES else strategies).get_declared_options(name).options)


@cache
def documented_options(name: str) -> dict[str, str]:
    """Return the description of each option of a strategy or driver, without its first sentence, "For …"."""
    fragment = membership.ModuleDocFragment.TOPOLOGY if name in drivers.NAMES else discovery.ModuleDocFragment.CONFIG
    options = yaml.safe_load(fragment)["options"][_section(name)]["suboptions"]
    return {key: " ".join(options[key]["description"]).partition(". ")[2] for key in declared_options(name)}


def with_current_tables(page: str) -> str:
    return TABLE.sub(lambda found: _table(found[1]), page)


def _section(name: str) -> str:
    return "driver_config" if name in drivers.NAMES else "config"


def _rows(name: str) -> dict[str, tuple[str, str]]:
    """Return the default and the description of each option, with the required options first."""
    rows = {}
    for key, option in sorted(declared_options(name).items(), key=lambda item: (not item[1].required, item[0])):
        text = documented_options(name)[key]
        cells = {**CELLS.get(key, {}), **CELLS.get(f"{name}.{key}", {})}
        rows[f"``{key}``"] = (cells.get("default") or _default(option, text), cells.get("text") or _summary(text))
    return rows


def _table(name: str) -> str:
    """Return a list table, in which a new option adds lines and changes none."""
    own = _rows(name)
    module = "membership" if name in drivers.NAMES else "nodes_info"
    intro = f"Options of ``{name}``, under ``{_section(name)}`` (details: ``ansible-doc selfheal.cluster.{module}``):"
    if name in _NAMES_ONLY:
        return textwrap.fill(f"{intro} {', '.join(own)}.", 120, break_on_hyphens=False) + "\n"
    if name in _SIMILAR:
        other = _SIMILAR[name]
        shared = _rows(other)
        lacking = " and ".join(", ".join(key for key in shared if key not in own).rsplit(", ", 1))
        own = {key: cells for key, cells in own.items() if shared.get(key) != cells}
        intro = f"Options of ``{name}`` are the same as for :doc:`{other} <{other}>`"
        intro += f", without {lacking}." if lacking else "."
        if not own:
            return intro + "\n"
        intro += " The following options are new or different:"
    rows = [("Option", "Default", "Description"), *((key, *cells) for key, cells in own.items())]
    lines = [intro, "", ".. list-table::", "   :header-rows: 1", ""]
    for row in rows:
        for bullet, cell in zip(("   * - ", "     - ", "     - "), row, strict=False):
            lines += textwrap.wrap(cell, 120, initial_indent=bullet, subsequent_indent=" " * 7, break_on_hyphens=False)
    return "\n".join(lines) + "\n"


def _default(option: Any, text: str) -> str:
    value = option.default
    if option.required:
        return "required"
    if value is None or value in ((), [], {}):
        return "see the details" if "If it is not set" in text else "none"
    if option.type == "duration":
        return f"``{value / 60:g}m``" if value > 60 and value % 60 == 0 else f"``{value:g}s``"
    if isinstance(value, str):
        return f"``{value}``"
    return f"``{yaml.safe_dump([value], default_flow_style=True).strip()[1:-1]}``"


def _summary(text: str) -> str:
    """Return the first sentence, with Ansible's markup turned into literals."""
    sentence = re.split(r"(?<=\.) (?=[A-Z])", text.removeprefix("Required. "))[0]
    return re.sub(r"\b[CVOME]\((?:(?:driver_)?config\.)?([^)]*)\)", r"``\1``", sentence)


if __name__ == "__main__":
    for file in GUIDES.glob("*.rst"):
        file.write_text(with_current_tables(file.read_text()))
