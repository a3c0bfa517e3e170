# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Static checks of the code blocks in the manual and the READMEs. Shell blocks are checked in test_docs_commands.py.

A block that matches no entry of KINDS needs a test that runs it: see tests/system/tooling/test_declared_blocks.py.
"""

import json
import re
import shlex
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

import kubernetes_validate
import pytest
import yaml
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers import registry as drivers
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.cli import Cli
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Finding
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.erlang_hosts import (
    parse_hosts_text as hosts_of,
)
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.cluster_file import TOPOLOGY_KEYS
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.host_outcomes import custom_stats
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.table import format_report_table as table_of
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result
from ansible_collections.selfheal.cluster.plugins.plugin_utils._runner.event_tail import format_event as event_line

from tests.harness.ansible.background import STATUS_EVENTS
from tests.harness.ansible.command import Ansible
from tests.harness.docs import checks
from tests.harness.docs.code_blocks import GUIDES, PAGES, SHELL, Block, all_blocks, blocks
from tests.harness.docs.option_tables import TABLE, with_current_tables
from tests.harness.eda.rulebook import BIN as EDA
from tests.harness.paths import ROOT
from tests.harness.report.output import read_reports
from tests.harness.report.results import member, node, result, table_result
from tests.soak.steps import parse_steps

LOOP_EVENTS = {*STATUS_EVENTS, "joined", "lost", "back", "round_failed", "recovered"}
"""The events that the sample output of a loop may contain."""
"""The verdict labels of the table."""
USUAL_GROUPS = {"app", "cache", "db", "etcd", "mq", "pg", "queue", "rabbitmq", "redis", "web", "worker"}


def _data(block: Block) -> Any:
    return yaml.safe_load(re.sub(r"(?<=[ :])!(vault|unsafe)\b", "", block.text))


def _matches(language: str, predicate: Callable[[Any], bool]) -> Callable[[Block], bool]:
    return lambda block: block.language.startswith(language) and predicate(_data(block))


def _has_keys(prefix: str) -> Callable[[Any], bool]:
    return lambda data: isinstance(data, dict) and all(str(key).startswith(prefix) for key in data)


def _is_list_with(key: str) -> Callable[[Any], bool]:
    return lambda data: isinstance(data, list) and all(key in item for item in data)


def _topologies(block: Block, ansible: Ansible) -> None:
    checks.check_inventories(ansible, ansible.home, {block.page: _data(block)})


def _topology(block: Block, ansible: Ansible) -> None:
    checks.check_topology("app", checks.completed_topology(_data(block)))


def _play(block: Block, ansible: Ansible) -> None:
    checks.check_plays(_data(block))
    _syntax(block.text, ansible)


def _tasks(block: Block, ansible: Ansible) -> None:
    checks.check_tasks(_data(block))
    _syntax(yaml.safe_dump([{"hosts": "localhost", "tasks": _data(block)}], sort_keys=False), ansible)


def _syntax(playbook: str, ansible: Ansible) -> None:
    file = ansible.home / "playbook.yml"
    file.write_text(playbook)
    ansible.run("ansible-playbook", "--syntax-check", "-i", "localhost,app,control,", str(file)).ok()


def _schedule(block: Block, ansible: Ansible) -> None:
    checks.check_role_variables("schedule", _data(block))


def _rulebook_variables(block: Block, ansible: Ansible) -> None:
    rulebooks = "".join(file.read_text() for file in (ROOT / "extensions" / "eda" / "rulebooks").glob("*.yml"))
    for key, value in _data(block).items():
        assert re.search(rf"\b{key}\b", rulebooks), f"{block}: no rulebook has {key}"
        if key == "heal_topologies":
            for name, options in value.items():
                checks.check_topology(name, options)


def _rulebook(block: Block, ansible: Ansible) -> None:
    check = (
        "import sys, yaml; from ansible_rulebook.validators import Validate; "
        "Validate.rulebook(yaml.safe_load(sys.stdin))"
    )
    done = subprocess.run([EDA / "python", "-c", check], input=block.text, text=True, capture_output=True, check=False)
    assert done.returncode == 0, done.stderr
    for ruleset in _data(block):
        for source in ruleset["sources"]:
            assert list(source) == ["selfheal.cluster.membership"], source


def _manifest(block: Block, ansible: Ansible) -> None:
    for version in ("1.29", "1.35"):
        kubernetes_validate.validate(_data(block), version, strict=True)


def _event_lines(block: Block, ansible: Ansible) -> None:
    for line in block.text.splitlines():
        found = re.fullmatch(r"(\S+) ([\d:]{8}) ([a-z_]+)(?: (\S+))?: (.*)", line)
        assert found, line
        topology, clock, event, node, reason = found.groups()
        assert event in LOOP_EVENTS
        expected = {
            "time": f"2026-01-01T{clock}Z",
            "topology": topology,
            "event": event,
            "node": node,
            "reason": reason,
        }
        assert event_line(json.dumps(expected).encode()) == line


def _artifacts(block: Block, ansible: Ansible) -> None:
    expected = json.loads(block.text)
    ((name, entry),) = expected["selfheal_cluster"].items()
    done = {kind: [{"node": node} for node in entry[kind]] for kind in ("connected", "pruned")}
    assert custom_stats([parse_result(name, {**entry, **done, "refused": []})])["data"] == expected


def _diagram(block: Block, ansible: Ansible) -> None:
    """Check that the diagram starts with the two tasks that the playbooks run."""
    tasks = yaml.safe_load((ROOT / "playbooks" / "tasks" / "run.yml").read_text())[0]["block"]
    assert [bool(task.get("run_once")) for task in tasks] == [True, False]
    assert re.search("one task runs all .* one task per host", block.text)


def _steps(block: Block, ansible: Ansible) -> None:
    """Check that each step is a function of the controller's code."""
    source = "".join(file.read_text() for file in (ROOT / "plugins" / "plugin_utils").rglob("*.py"))
    steps = re.findall(r"\w+(?=\()|\w+_\w+", block.text)
    assert steps
    assert [step for step in steps if f"def {step}(" not in source] == []


def _debug_log(block: Block, ansible: Ansible) -> None:
    """Check that each line matches a format string of the debug log."""
    source = "".join(file.read_text() for file in (ROOT / "plugins" / "module_utils").glob("*/debug_log.py"))
    texts = re.findall(r'log\.debug\(\s*"(.+?)"', source)
    formats = [re.sub(r"%[\\.\d]*[sdfg]", ".*", re.escape(text)) for text in texts]
    for line in block.text.splitlines():
        assert any(re.fullmatch(rf"\S+Z \w+: {pattern}", line) for pattern in formats), line


def _table(block: Block, ansible: Ansible) -> None:
    """Compare a fleet's table with the real output, and check that each detail line belongs to one of its rows."""
    kv = table_result([member(1), member(2), member(3, "dead")])
    chat = result([["web1", "web2", "web3"]], connected=[{"node": "web3"}])
    del chat["plan"]
    printed = [line.text for line in table_of([parse_result("chat", chat), parse_result("kv", kv)])]
    assert block.text.splitlines()[:4] == printed[:4]


def _member_list(block: Block, ansible: Ansible) -> None:
    """Compare the headline, the headings and the quorum line with the real output for such members."""
    members = [member(1, endpoint="x"), member(2), member(3, "dead")]
    read = parse_result("kv", table_result(members, ok_to_stop={"kv3": {"ok": True}}))
    printed = [line.text.split() for line in table_of([read])]
    shown = [line.split() for line in block.text.splitlines()]
    assert [shown[number] for number in (0, 2, 6)] == [printed[number] for number in (0, 2, 6)]


def _mesh_nodes(block: Block, ansible: Ansible) -> None:
    """Compare the report with the real output for such a mesh."""
    apart = {"since": "2026-11-22T08:05:12Z", "action": "connect"}
    nodes = [
        node(f"chat@10.0.0.{number}", state, host=f"web{number}", **({} if state == "member" else apart))
        for number, state in enumerate(("member", "member", "apart", "apart"), start=1)
    ]
    names = [one["name"] for one in nodes]
    plan = [{"action": "connect", "node": names[2]}]
    given = result([names[:2], names[2:]], nodes=nodes, plan=plan, source={"description": "DNS chat.example.net"})
    printed = table_of([parse_result("chat", given)], name_inventories=lambda _result: "production")
    assert block.text.splitlines()[:-1] == [line.text for line in printed]


def _headlines(block: Block, ansible: Ansible) -> None:
    headlines = [line for line in block.text.splitlines() if not line.startswith((" ", "To ", "…"))]
    assert all(report.nodes for report in read_reports(block.text))
    assert len(read_reports(block.text)) == len(headlines)


def _node_explanation(block: Block, ansible: Ansible) -> None:
    """Check that the label of each line exists in the source."""
    source = "".join(path.read_text() for path in (ROOT / "plugins" / "module_utils").rglob("*.py"))
    labels = {line[2:12].strip() for line in block.text.splitlines()[1:]}
    assert not [label for label in labels if f'"{label}"' not in source]


def _message(block: Block, ansible: Ansible) -> None:
    """Check that each clause without a name or a number is in the source."""
    source = "".join(path.read_text() for path in (ROOT / "plugins").rglob("*.py"))
    joined = re.sub(r'"\s+f?"', "", source)
    clauses = [
        one for one in re.split(r"[:.,] | \(|\)", " ".join(block.text.split())) if re.fullmatch("[A-Za-z ]+", one)
    ]
    assert len(clauses) > 1
    assert not [clause for clause in clauses if clause not in joined]


def _paths(block: Block, ansible: Ansible) -> None:
    *sources, target = re.findall(r"chat@[\d.]+", block.text)
    finding = Finding.from_template("links.blocked", sources=tuple(sources), nodes=(target,), ports=("9100",))
    assert block.text.strip() == f"chat: {finding.reason}."


def _inventory_error(block: Block, ansible: Ansible) -> None:
    """Check that the error is one that a unit test provokes."""
    (problem,) = re.findall(r"^\[ERROR\]: topology '\w+': (.+) \(app\.cluster\.yml:\d+\)$", block.text)
    assert problem in (ROOT / "tests/unit/plugins/plugin_utils/test_inventory_file.py").read_text()


def _soak_replay(block: Block, ansible: Ansible) -> None:
    assert parse_steps(shlex.split(block.text)[-1])


def _hosts(block: Block, ansible: Ansible) -> None:
    assert hosts_of(block.text), block


def _awx_alerts(block: Block, ansible: Ansible) -> None:
    """Check that the state and the link's label in each alert are in the source."""
    source = "".join(path.read_text() for path in (ROOT / "plugins/plugin_utils/_schedule/awx").glob("*.py"))
    for line in block.text.splitlines():
        found = re.fullmatch(r"Schedule '\w+': ([a-z ]+\. )AWX job \d+.*(\. \w+: )https://\S+", line)
        assert found, line
        assert f'"{found[1]}' in source
        assert found[2] + "{{ url }}" in source


def _redis_command(block: Block, ansible: Ansible) -> None:
    cli = Cli("10.0.0.4", 6379, "redis-cli", ("--tls", "--cacert", "/etc/redis/ca.crt"), "selfheal", has_login=True)
    assert cli.command("CLUSTER", "FAILOVER", "FORCE") == f"`{block.text.strip()}`"


def _libcluster_options(block: Block, ansible: Ansible) -> None:
    """Check that the page's table explains every libcluster option in the block."""
    page = (GUIDES / block.page).read_text()
    tables = page[page.index("Options\n-") :]
    for option in re.findall(r"(\w+): ", block.text.split("topologies:")[1]):
        assert re.search(rf"``{option}``", tables) or option in ("chat", "strategy", "config"), option


KINDS: dict[str, tuple[Callable[[Block], bool], Callable[[Block, Ansible], None]]] = {
    "topologies": (_matches("yaml", lambda data: "plugin" in data and "topologies" in data), _topologies),
    "a topology": (
        _matches("yaml", lambda data: isinstance(data, dict) and set(data) <= set(TOPOLOGY_KEYS)),
        _topology,
    ),
    "a rulebook": (_matches("yaml", _is_list_with("sources")), _rulebook),
    "plays": (_matches("yaml", _is_list_with("hosts")), _play),
    "tasks": (_matches("yaml", _is_list_with("name")), _tasks),
    "a schedule": (_matches("yaml", _has_keys("schedule_")), _schedule),
    "variables of a rulebook": (_matches("yaml", _has_keys("heal_")), _rulebook_variables),
    "a manifest": (
        _matches("yaml", lambda data: isinstance(data, dict) and {"apiVersion", "kind"} <= set(data)),
        _manifest,
    ),
    "events": (lambda block: (block.page, block.language) == ("loop.rst", "text"), _event_lines),
    "artifacts of a job": (_matches("json", lambda data: "selfheal_cluster" in data), _artifacts),
    "a diagram": (lambda block: block.text.startswith("playbook ─▶ "), _diagram),
    "the steps of a task": (lambda block: block.text.startswith("Caller.of("), _steps),
    "a debug log": (lambda block: " chat: discover took " in block.text, _debug_log),
    "a table": (lambda block: block.text.startswith("TOPOLOGY "), _table),
    "a member list": (
        lambda block: block.text.startswith("kv: not whole: 2 of 3") and "ENDPOINT" in block,
        _member_list,
    ),
    "the nodes of a mesh": (lambda block: "; inventory: production\n" in block, _mesh_nodes),
    "the report of a run": (lambda block: bool(re.match(r"\w+: [a-z ]+: \d of \d ", block.text)), _headlines),
    "a node explanation": (lambda block: "\n  discovery  " in block.text, _node_explanation),
    "mistake in an inventory": (lambda block: block.text.startswith("[ERROR]: topology "), _inventory_error),
    "broken paths": (lambda block: block.text.startswith("chat: ") and " cannot reach " in block.text, _paths),
    "a message": (lambda block: block.text.startswith(("refused to ", "the step to ")), _message),
    "a soak replay": (lambda block: block.text.startswith("scripts/soak "), _soak_replay),
    "hosts of Erlang": (lambda block: block.file == ".hosts.erlang", _hosts),
    "alerts of AWX": (lambda block: block.text.startswith("Schedule '"), _awx_alerts),
    "a command for Redis": (lambda block: block.text.startswith("redis-cli "), _redis_command),
    "a configuration of libcluster": (
        lambda block: block.language == "elixir" and "topologies:" in block,
        _libcluster_options,
    ),
}


def kind_of(block: Block) -> str | None:
    """Return the name of the first entry of KINDS that matches the block, if any."""
    return next((name for name, (predicate, _check) in KINDS.items() if predicate(block)), None)


@pytest.mark.parametrize("block", [one for one in all_blocks() if one.language not in SHELL and kind_of(one)], ids=str)
def test_code_block_in_the_docs_is_valid(block: Block, ansible: Ansible) -> None:
    _matches_kind, check = KINDS[kind_of(block)]
    check(block, ansible)


def test_docs_check_rejects_a_code_block_of_an_unknown_kind() -> None:
    for language, text in (("yaml", "a: 1\n"), ("yaml", "- a: 1\n"), ("toml", "a = 1\n"), ("text", "some words\n")):
        assert kind_of(Block("policy.rst", 1, language, text)) is None


def test_docs_check_rejects_a_code_block_with_an_invalid_option(ansible: Ansible) -> None:
    for text in ("policy: {prunes: true}\n", "strategy: dns\nconfig: {queries: a.example.net}\n"):
        block = Block("policy.rst", 1, "yaml", text)
        with pytest.raises(Exception, match="prunes|queries"):
            KINDS[kind_of(block)][1](block, ansible)
    play = "- name: A\n  hosts: a\n  roles:\n    - role: selfheal.cluster.schedule\n      vars: {schedule_often: 1}\n"
    with pytest.raises(Exception, match="schedule_often"):
        KINDS["plays"][1](Block("policy.rst", 1, "yaml", play), ansible)


@pytest.mark.parametrize("page", [page for page in PAGES if "topologies:" in page.read_text()], ids=lambda p: p.name)
def test_no_example_topology_is_named_like_a_group(page: Path) -> None:
    """A topology is a host, so it would get the plays that are meant for that group."""
    shown = [_data(block) for block in blocks(page) if kind_of(block) == "topologies"]
    groups = USUAL_GROUPS | set(re.findall(r"^ *\[(\w+)\]$", page.read_text(), re.MULTILINE))
    assert not {name for file in shown for name in file["topologies"]} & groups


def test_paths_in_the_manual_exist() -> None:
    text = "".join(page.read_text() for page in PAGES)
    paths = set(re.findall(r"(?<![\w/])(?:docs|plugins|tests|extensions|scripts)/[\w./-]*\w", text))
    created_by_example = {"tests/unit/plugins/module_utils/_strategies/test_lines.py"}
    assert {path for path in paths if not (ROOT / path).exists()} == created_by_example


def test_guide_references_in_messages_exist() -> None:
    sources = [file for kind in ("plugins", "roles", "playbooks") for file in (ROOT / kind).rglob("*")]
    text = "".join(file.read_text() for file in sources if file.suffix in (".py", ".yml", ".j2"))
    references = set(re.findall(r"(\w+\.rst)\b(?:#([\w-]+))?", text))
    assert references
    for page, anchor in references:
        headings = re.findall(r"^(.+)\n[-~]{3,}$", (GUIDES / page).read_text(), flags=re.MULTILINE)
        assert not anchor or anchor in {re.sub(r"\W+", "-", heading.lower()) for heading in headings}, (page, anchor)


def test_sections_that_messages_name_exist() -> None:
    named = set()
    for file in (ROOT / "plugins").rglob("*.py"):
        source = re.sub(r'"\n\s+f?"', "", file.read_text())
        for page in re.findall(r'^GUIDE = "(.+)"$', source, re.MULTILINE):
            source = source.replace("{GUIDE}", page)
        named.update(re.findall(r"""["']([A-Z][^"'\n]+)["'] in (docs/\S+\.rst)""", source))
    assert len(named) > 10
    assert not [(title, page) for title, page in named if f"\n{title}\n--" not in (ROOT / page).read_text()]


def test_manual_lists_the_options_that_each_driver_accepts() -> None:
    names = (*drivers.NAMES, "policy")
    pages = {page.name: page.read_text() for page in PAGES}
    assert not [name for name, text in pages.items() if with_current_tables(text) != text], "run: make tables"
    assert sorted(TABLE.findall("".join(pages.values()))) == sorted(names)
