# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every code block of the manual has a static check, or a test that declares it with the mark ``runs``."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests.harness.docs.code_blocks import SHELL, Block, all_blocks, guide
from tests.harness.docs.declarations import declared_blocks
from tests.harness.paths import ROOT
from tests.suites.collection import collect
from tests.system.docs.test_docs import kind_of

_FALSE_DECLARATIONS = """
import pytest
from tests.harness.docs.code_blocks import files, guide

@pytest.mark.parametrize("file", [
    pytest.param("try.cluster.yml", marks=pytest.mark.runs(*arguments))
    for arguments in (["quickstart.rst", "yaml"], ["quickstart.rst", "toml"], ["docs/examples/ec2"])
])
def test_reads(file):
    files(guide("quickstart"))[file]
"""


def _declarations(only_in_ci: bool = False) -> list[list[str]]:
    tests = [test for test in collect() if not {"skip", "xfail"} & {name for name, _arguments in test.marks}]
    marks = [mark for test in tests if test.is_in_ci or not only_in_ci for mark in test.marks]
    return [arguments for name, arguments in marks if name == "runs"]


def _declared(only_in_ci: bool = False) -> set[Block]:
    return {block for arguments in _declarations(only_in_ci) for block in declared_blocks(*arguments)}


def _has_static_check(block: Block) -> bool:
    if block.language in SHELL:
        return block.page != "kubernetes_tutorial.rst"  # see test_docs_commands.py
    return kind_of(block) is not None


def test_every_block_has_a_static_check_or_a_test() -> None:
    assert {str(block) for block in set(all_blocks()) - _declared() if not _has_static_check(block)} == set()


def test_every_example_directory_has_a_test() -> None:
    examples = {str(path.relative_to(ROOT)) for path in (ROOT / "docs" / "examples").iterdir()}
    assert examples - {source for source, *_selectors in _declarations()} == set()


@pytest.mark.parametrize("page", ["quickstart", "start_application", "start_rabbitmq"])
def test_a_test_follows_each_page_for_new_users_and_ci_the_quick_start(page: str) -> None:
    declared = _declared(only_in_ci=page == "quickstart")
    for block in guide(page):
        if "schedule_backend: systemd" in block:
            break
        assert block in declared, str(block)


def test_false_declaration_fails_its_test(tmp_path: Path) -> None:
    (tmp_path / "test_false.py").write_text(_FALSE_DECLARATIONS)
    command = [sys.executable, "-m", "pytest", "-p", "tests.harness.docs.declarations", "-p", "no:kmock"]
    environment = {**os.environ, "PYTHONPATH": str(ROOT)}
    output = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False).stdout
    _read, unread = declared_blocks("quickstart.rst", "yaml")
    for expected in ("3 failed", f"declares ['{unread}']", "matches 'toml'", "declares ['docs/examples/ec2']"):
        assert expected in output
