# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the quick start in one shell on real nodes, and compares the output with the page.

The test has its own network namespace, so that 127.0.0.1 and the epmd port are free. PyPI is unreachable there, so pip
installs wheels that are downloaded first.
"""

import contextlib
import os
import re
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from ansible.release import __version__

from tests.harness.ansible.command import copy_checkout
from tests.harness.docs.code_blocks import SHELL, guide
from tests.harness.erlang.hosts import Namespace

_SUDO = '#!/bin/sh\nexec "$@" --simulate\n'
_NODES_ARE_UP = """
for _try in $(seq 600); do [ "$(epmd -names | grep -c 'at port')" = 3 ] && break; sleep 0.1; done
"""


@pytest.fixture
def network() -> Iterator[Namespace]:
    namespace = Namespace()
    try:
        namespace.ip(4, "link set lo up")
        # Otherwise erl would start an epmd that outlives the test.
        epmd = subprocess.Popen([*namespace.prefix, "setpriv", "--pdeathsig", "KILL", "epmd"], stdin=subprocess.DEVNULL)
        try:
            yield namespace
        finally:
            epmd.kill()
            epmd.wait()
    finally:
        namespace.close()


def _script() -> str:
    """Return a shell script that writes the page's files and runs its commands, in order."""
    parts = ["set -e"]
    for block in guide("quickstart"):
        if block.language in SHELL:
            parts += [f"echo '--- {block.line}'", block.text]
            parts += [_NODES_ARE_UP] if "erl -noinput" in block.text else []
        elif block.file:
            parts.append(f"cat >{block.file} <<'END_OF_FILE'\n{block.text}END_OF_FILE")
    return "\n".join(parts)


def _lines(text: str) -> list[str]:
    return [line.rstrip() for line in text.splitlines()]


def _not_printed(output: str) -> list[str]:
    """Return the output blocks of the page that the preceding commands did not print."""
    printed: list[str] = []
    sections = dict(re.findall(r"^--- (\d+)\n(.*?)(?=^--- \d+\n|\Z)", output, flags=re.MULTILINE | re.DOTALL))
    missing = []
    for block in guide("quickstart"):
        if block.language in SHELL:
            printed = _lines(sections[str(block.line)])
        elif block.language == "text":
            shown = _lines(block.text)
            starts = range(len(printed) - len(shown) + 1)
            missing += [] if any(printed[at : at + len(shown)] == shown for at in starts) else [block.text]
    return missing


@pytest.mark.long
@pytest.mark.runs("quickstart.rst")
def test_quick_start_prints_the_documented_output(tmp_path: Path, network: Namespace) -> None:
    core = ".".join(__version__.split(".")[:2])
    wheels = tmp_path / "wheels"
    fetch = (sys.executable, "-m", "pip", "download", "--quiet", "--only-binary", ":all:", "--dest", str(wheels))
    subprocess.run([*fetch, f"ansible-core=={core}.*", "dnspython"], check=True)
    checkout = tmp_path / "checkout"
    copy_checkout(checkout)
    programs = tmp_path / "programs"
    programs.mkdir()
    (programs / "sudo").write_text(_SUDO)
    (programs / "sudo").chmod(0o755)
    environment = {
        **{name: value for name, value in os.environ.items() if not name.startswith(("ANSIBLE_", "PYTHON"))},
        "HOME": str(tmp_path),
        "LC_ALL": "C.UTF-8",
        "PATH": os.pathsep.join([str(programs), str(Path(sys.executable).parent), os.environ["PATH"]]),
        "PIP_NO_INDEX": "1",
        "PIP_FIND_LINKS": str(wheels),
        "PIP_DISABLE_PIP_VERSION_CHECK": "1",
        "ANSIBLE_NOCOLOR": "1",
    }
    shell = subprocess.Popen(
        [*network.prefix, "bash"],
        cwd=checkout,
        env=environment,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        start_new_session=True,
    )
    try:
        output, _stderr = shell.communicate(_script(), timeout=600)
    finally:
        # Kill the nodes too, in case the script stopped early.
        with contextlib.suppress(ProcessLookupError):
            os.killpg(shell.pid, signal.SIGKILL)
        shell.wait()
    assert shell.returncode == 0, output
    assert _not_printed(output) == [], output
    assert "REPORT====" not in output, "a node wrote between the lines of Ansible"
    assert re.findall(r"^try +: .* failed=(\d+)", output, flags=re.MULTILINE) == ["0"] * 5 + ["1", "0"], output
    assert "It failed." in output
    assert not list(checkout.glob("*.cluster.yml")), "the clean-up left files behind"
    assert (tmp_path / "selfheal/bin/ansible-playbook").exists()
    assert (tmp_path / ".ansible/collections/ansible_collections/selfheal/cluster").exists()
