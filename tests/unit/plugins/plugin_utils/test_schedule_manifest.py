# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
import json

import pytest
import yaml
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.kubernetes_yaml import format_manifest
from hypothesis import given
from hypothesis import strategies as st


@pytest.mark.parametrize("word", ["y", "N", "on", "1e3", "0o7", "1_000", "007", "-.inf", "2024"])
def test_word_that_kubernetes_reads_as_another_type_is_quoted(word: str) -> None:
    assert format_manifest(json.dumps({word: word})) == f'"{word}": "{word}"\n'


def test_file_keeps_its_lines_despite_tabs_and_trailing_spaces() -> None:
    manifest = json.dumps({"data": {"a.yml": "a: 1 \n\tb: caf\u00e9\n"}})
    assert format_manifest(manifest) == "data:\n  a.yml: |\n    a: 1 \n    \tb: caf\u00e9\n"


@given(st.text(" \t\r\n#:-.a1\"'\\\x7f\x85\xa0\u00e9\u2028\ufeff"))
def test_any_text_is_kept_exactly(text: str) -> None:
    document = {"first": [text], "last": text}
    assert yaml.safe_load(format_manifest(json.dumps(document))) == document
