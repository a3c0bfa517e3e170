# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every shell command in the docs uses options, files and targets that exist.

A command whose program has no entry in PROGRAMS fails.
"""

import argparse
import functools
import json
import re
import shlex
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import ansible
import pytest
import yaml
from ansible.cli import CLI
from ansible.cli.adhoc import AdHocCLI
from ansible.cli.galaxy import GalaxyCLI
from ansible.cli.playbook import PlaybookCLI
from ansible.cli.vault import VaultCLI
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.variables import ROLE_VARIABLES

from tests.harness.docs import checks
from tests.harness.docs.code_blocks import GUIDES, SHELL, Block, all_blocks
from tests.harness.eda.rulebook import BIN as EDA
from tests.harness.paths import ROOT
from tests.suites.__main__ import select

_PYTHON = (ROOT / ".python-version").read_text().strip()
_BIN = Path(sys.executable).parent
_SEPARATORS = (";", "&&", "||", "|", "&")
_ROLES = ("converge", "report", "schedule")
_PREFIX = "selfheal.cluster."
_PLAYBOOK_VARIABLES = ROLE_VARIABLES["rolling"] | ROLE_VARIABLES["check"]


class PageFiles:
    """The files that a block's commands may refer to: those that its page shows, or names in docs/examples."""

    def __init__(self, block: Block) -> None:
        on_page = [other.file for other in all_blocks() if other.page == block.page]
        text = (GUIDES / block.page if block.page.endswith(".rst") else ROOT / block.page).read_text()
        examples = [file.name for path in re.findall(r"docs/examples/\w+", text) for file in (ROOT / path).iterdir()]
        directories = [file.partition("/")[0] for file in on_page if file]
        directories += re.findall(r"^ +> (\S+)/", text, re.MULTILINE)  # a command writes a file there
        self._files = {*on_page, *directories, *examples, "app.cluster.yml", "app.schedule.yml", "hosts", "inventory"}

    def has(self, file: str) -> bool:
        return file in self._files


def _parsed(cli: CLI, words: list[str]) -> argparse.Namespace:
    cli.init_parser()
    assert cli.parser
    given: argparse.Namespace = cli.parser.parse_args(words[1:])
    return given


def _playbook(words: list[str], files: PageFiles) -> None:
    cli = PlaybookCLI(words)
    given = _parsed(cli, words)
    read_by_playbooks = ""
    for playbook in given.args:
        file = ROOT / "playbooks" / f"{playbook[len(_PREFIX) :]}.yml"
        assert file.exists() if playbook.startswith(_PREFIX) else files.has(playbook), playbook
        read_by_playbooks += file.read_text() if file.exists() else ""
    for inventory in given.inventory or ():
        assert files.has(inventory), inventory
    for variables in given.extra_vars or ():
        _variables(variables, files, read_by_playbooks)


def _variables(given: str, files: PageFiles, read_by_playbooks: str) -> None:
    if given.startswith("@"):
        assert files.has(Path(given[1:]).name), given
        return
    pairs = json.loads(given) if given.startswith("{") else dict([given.split("=", 1)])
    for name, value in pairs.items():
        if re.search(rf"{{{{ {name} |'{name}'", read_by_playbooks) or name in _PLAYBOOK_VARIABLES:
            continue
        (role,) = [role for role in _ROLES if name in _role_options(role)]
        parsed = yaml.safe_load(value) if isinstance(value, str) else value
        checks.check_role_variables(role, {name: parsed})


@functools.cache
def _role_options(role: str) -> frozenset[str]:
    specs = yaml.safe_load((ROOT / "roles" / role / "meta" / "argument_specs.yml").read_text())["argument_specs"]
    return frozenset().union(*(entry["options"] for entry in specs.values()))


def _galaxy(words: list[str], files: PageFiles) -> None:
    cli = GalaxyCLI(words)
    bundle = (ROOT / "scripts" / "setup").read_text()
    repository = yaml.safe_load((ROOT / "galaxy.yml").read_text())["repository"]
    for collection in _parsed(cli, words).args:
        assert collection in (".", f"git+{repository}.git") or collection.partition(":")[0] in bundle, (
            f"{collection} is not installed for the tests"
        )


def _ad_hoc(words: list[str], files: PageFiles) -> None:
    cli = AdHocCLI(words)
    options = _parsed(cli, words)
    module = "ansible.builtin.command" if options.listhosts else options.module_name
    collection, _dot, name = module.rpartition(".")
    places = {"selfheal.cluster": ROOT / "plugins", "ansible.builtin": Path(ansible.__file__).parent}
    assert (places[collection] / "modules" / f"{name}.py").exists(), module


def _vault(words: list[str], files: PageFiles) -> None:
    assert not _parsed(VaultCLI(words), words).args, "a secret must not be an argument"


def _rulebook(words: list[str], files: PageFiles) -> None:
    _has_options(EDA / "ansible-rulebook", words)
    rulebook = words[words.index("--rulebook") + 1]
    file = ROOT / "extensions" / "eda" / "rulebooks" / f"{rulebook[len(_PREFIX) :]}.yml"
    assert file.exists() if rulebook.startswith(_PREFIX) else files.has(rulebook), rulebook


def _builder(words: list[str], files: PageFiles) -> None:
    _has_options(_BIN / "ansible-builder", words, words[1])
    assert files.has(Path(words[words.index("--file") + 1]).name)


def _has_options(program: Path, words: list[str], *subcommand: str) -> None:
    help_text = subprocess.run([program, *subcommand, "--help"], capture_output=True, text=True, check=True).stdout
    for word in words:
        assert not word.startswith("-") or re.search(rf"(?<![\w-]){word}\b", help_text), f"{program.name} has no {word}"


def _make(words: list[str], files: PageFiles) -> None:
    done = subprocess.run([words[0], "--dry-run", *words[1:]], cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    # make takes any unknown target for a suite. select() raises an error if there is no such suite.
    select(re.findall(r"tests\.suites (\S+) --without", done.stdout))


def _pip(words: list[str], files: PageFiles) -> None:
    assert words[1] == "install"
    lists = ("meta/ee-requirements.txt", "tests/requirements.txt", "tests/requirements-eda.txt")
    known = "".join((ROOT / file).read_text() for file in lists)
    for library in (word for word in words[2:] if word[0] != "-" and not (ROOT / word).is_file()):
        assert re.search(rf"(?<![\w-]){re.escape(library)}(?![\w-])", known), (
            f"{library} is not installed for the tests"
        )


def _micromamba(words: list[str], files: PageFiles) -> None:
    """Check the version. tests/guides/test_install.py runs the command."""
    assert words[-1] == f"python={_PYTHON}"


def _python(words: list[str], files: PageFiles) -> None:
    assert words[1:3] == ["-m", "venv"]


def _sudo(words: list[str], files: PageFiles) -> None:
    command = words[3:] if words[1] == "env" else words[1:]
    PROGRAMS[Path(command[0]).name](command, files)


def _apt_get(words: list[str], files: PageFiles) -> None:
    assert words[1:3] == ["install", "--yes"], words
    known = (ROOT / "scripts" / "setup").read_text() + (ROOT / "tests" / "programs.txt").read_text()
    for package in words[3:]:
        assert package in known, f"scripts/setup does not know {package}"


def _units(words: list[str], files: PageFiles) -> None:
    made = (ROOT / "roles" / "schedule").rglob("*")
    suffix = words[-1].partition(".")[2]
    assert any(f".{suffix}" in file.read_text() for file in made if file.suffix == ".yml"), words


def _pytest(words: list[str], files: PageFiles) -> None:
    _has_options(_BIN / "pytest", words)
    for path, _colons, test in (word.partition("::") for word in words[1:] if not word.startswith("-")):
        assert (ROOT / path).exists() or _is_added_by_example(path), path
        assert not test or f"def {test}(" in (ROOT / path).read_text(), test


def _molecule(words: list[str], files: PageFiles) -> None:
    assert words[1] == "test"
    assert (ROOT / "molecule" / (words[-1] if "-s" in words else "default") / "molecule.yml").exists()


def _is_added_by_example(path: str) -> bool:
    return any(f"+++ b/{path}\n" in patch.read_text() for patch in (ROOT / "docs" / "examples").glob("*/*.patch"))


def _mix(words: list[str], files: PageFiles) -> None:
    assert words == ["mix", "release"]
    assert files.has("mix.exs")


def _release(words: list[str], files: PageFiles) -> None:
    assert words[0] == "_build/prod/rel/chat/bin/chat"
    assert words[1] in ("start", "rpc")


def _cron_script(words: list[str], files: PageFiles) -> None:
    """Check the path of the script that the schedule role installs for cron."""
    assert words == ["/etc/selfheal/selfheal/run"]
    assert "/etc/selfheal/" in (ROOT / "roles" / "schedule" / "vars" / "main.yml").read_text()


def _kubectl(words: list[str], files: PageFiles) -> None:
    """Check that the page shows the manifest. kubectl is not installed for the tests."""
    assert "-f" not in words or files.has(words[words.index("-f") + 1]), words


def _standard_program(words: list[str], files: PageFiles) -> None:
    """Check that the program is installed or is a shell builtin."""
    builtins = (".", "cd", "export", "wait", "deactivate")  # deactivate comes from a virtual environment
    assert words[0] in builtins or shutil.which(words[0]), words


PROGRAMS: dict[str, Callable[[list[str], PageFiles], None]] = {
    "ansible": _ad_hoc,
    "ansible-builder": _builder,
    "ansible-galaxy": _galaxy,
    "ansible-playbook": _playbook,
    "ansible-rulebook": _rulebook,
    "ansible-vault": _vault,
    "chat": _release,
    "make": _make,
    "micromamba": _micromamba,
    f"python{_PYTHON}": _python,
    "mix": _mix,
    "pip": _pip,
    "sudo": _sudo,
    "apt-get": _apt_get,
    "journalctl": _units,
    "pytest": _pytest,
    "molecule": _molecule,
    "run": _cron_script,
    "kubectl": _kubectl,
    **dict.fromkeys(
        (
            *(".", "cat", "cd", "deactivate", "echo", "epmd", "erl", "export", "git", "kill", "mkdir", "printf"),
            *("chmod", "ln", "mv", "python3", "rm", "sed", "ss", "wait"),
        ),
        _standard_program,
    ),
}


def commands(text: str) -> Iterator[list[str]]:
    for line in text.replace("\\\n", " ").splitlines():
        words = shlex.shlex(line, posix=True, punctuation_chars=";&|<>()")
        words.whitespace_split = True
        command: list[str] = []
        for word in [*words, ";"]:
            if word in _SEPARATORS:
                if command:
                    yield command
                command = []
            elif command or not re.fullmatch(r"[A-Z_]+=.*", word):
                command.append(word)


# These pages have shell loops, which tests/guides and test_redis_cluster_divided.py run.
_WITH_LOOPS = ("kubernetes_tutorial.rst", "redis_runbook.rst")
_BLOCKS = [block for block in all_blocks() if block.language in SHELL and block.page not in _WITH_LOOPS]


@pytest.mark.parametrize("block", _BLOCKS, ids=str)
def test_shell_block_in_the_docs_is_valid(block: Block) -> None:
    files = PageFiles(block)
    found = list(commands(block.text))
    assert found, block
    for words in found:
        program = words[0].rsplit("/", 1)[-1] if "/" in words[0] else words[0]
        assert program in PROGRAMS, f"{block}: PROGRAMS has no check for {words}"
        PROGRAMS[program](words, files)


@pytest.mark.parametrize(
    "command",
    [
        "ansible-playbook -i app.cluster.yml selfheal.cluster.heal",
        "ansible-playbook -i nowhere.cluster.yml selfheal.cluster.converge",
        "ansible-playbook -i app.cluster.yml selfheal.cluster.converge -e topology_pause=1",
        "ansible-playbook --heal -i app.cluster.yml selfheal.cluster.converge",
        "ansible-rulebook --rulebook selfheal.cluster.heal --often",
        "ansible localhost -m selfheal.cluster.heal",
        "make everything",
        "pytest tests/nowhere",
    ],
)
def test_docs_check_rejects_an_invalid_shell_command(command: str) -> None:
    with pytest.raises((AssertionError, SystemExit, ValueError)):
        test_shell_block_in_the_docs_is_valid(Block("policy.rst", 1, "shell", command))
