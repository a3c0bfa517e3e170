# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the options that `ansible-doc` omits into the manual. Run it with `make tables`.

A list follows a line that starts with "Options of ``NAME``", where NAME is a driver or ``policy``. The descriptions and
defaults are those of plugins/doc_fragments. An option that the module ``membership`` describes is only named.
"""

import json
import re
import textwrap
from functools import cache
from typing import Any

from ansible_collections.selfheal.cluster.plugins.doc_fragments._reference import USUAL_PAGE, describe_options, join
from ansible_collections.selfheal.cluster.plugins.doc_fragments.membership import TOPOLOGY_TEXTS

from tests.harness.docs.code_blocks import GUIDES

TABLE = re.compile(r"^Options of ``(\w+)``(?:.+\n)+(?:\n``\w+``.*\n(?:   .*\n)+)*", re.MULTILINE)


@cache
def documented_options(page: str) -> dict[str, Any]:
    """Return the documentation of a driver's options, or of the policy options of member tables."""
    options = json.loads(describe_options(TOPOLOGY_TEXTS, page))["options"]
    found: dict[str, Any] = options["policy" if page == "policy" else "driver_config"]["suboptions"]
    return found


def with_current_tables(page: str) -> str:
    return TABLE.sub(lambda found: _table(found[1]), page)


def _table(name: str) -> str:
    options = documented_options(name)
    usual = [key for key, option in options.items() if documented_options(USUAL_PAGE).get(key) == option]
    own = {key: option for key, option in options.items() if key not in usual}
    intro = f"Options of C({name}) " + (
        "for etcd, RabbitMQ, Redis and C(external)" if name == "policy" else "go under C(driver_config)"
    )
    if usual:
        intro += f". C(ansible-doc selfheal.cluster.membership) describes {join(usual, 'C')}"
    if own:
        intro += ". The others are:" if usual else ":"
    entries = (f"{_term(key, option)}\n{_wrap(' '.join(option['description']), '   ')}" for key, option in own.items())
    return "\n".join((_wrap(intro if own else f"{intro}."), *entries))


def _term(key: str, option: dict[str, Any]) -> str:
    """Return the option's name with its choices and its default."""
    notes = [", ".join(f"``{choice}``" for choice in option.get("choices", ()))]
    if (default := option.get("default")) not in (None, [], {}):
        notes.append(f"default ``{json.dumps(default).strip('"')}``")
    return f"``{key}`` ({'; '.join(filter(None, notes))})".removesuffix(" ()")


def _wrap(text: str, indent: str = "") -> str:
    """Return a paragraph, with Ansible's markup turned into literals."""
    literal = re.sub(r"\b[CVOME]\((?:driver_config\.)?([^)]*)\)", r"``\1``", text)
    return textwrap.fill(literal, 120, initial_indent=indent, subsequent_indent=indent, break_on_hyphens=False) + "\n"


if __name__ == "__main__":
    for file in GUIDES.glob("*.rst"):
        file.write_text(with_current_tables(file.read_text()))
