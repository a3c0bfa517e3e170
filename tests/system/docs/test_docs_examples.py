# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the EXAMPLES of every public plugin as printed, and compares the results with RETURN.

The names and addresses of the examples exist in the test's network namespace. The example of ``state_copy`` needs a
real Kubernetes API, so tests/state/test_controllers.py runs it.
"""

import json
import re
import shutil
import socket
import struct
import subprocess
from collections.abc import Generator, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.harness.ansible.command import Ansible, Run
from tests.harness.dns.nameserver import nameserver
from tests.harness.docs.reference import FILES, PLUGINS, documentation, examples_as_playbook, result_keys, return_values
from tests.harness.erlang.beam import COOKIE, Beam, is_whole, running
from tests.harness.etcd import etcds
from tests.harness.isolation import assert_isolated
from tests.harness.kubernetes.double import kube_api
from tests.harness.loopback import is_listening
from tests.harness.paths import ROOT
from tests.harness.processes import killing
from tests.harness.report.output import read_report
from tests.harness.waiting import wait_until

ADDRESSES = ["10.0.0.1", "10.0.0.2", "10.0.0.3"]
EPMD_PORT, NODE_PORT = 4369, 4371
ETCD = {"strategy": "static", "config": {"nodes": ADDRESSES}}
TOPOLOGIES = {
    "chat": {
        "strategy": "dns",
        "config": {"query": "chat.example.net", "node_basename": "chat"},
        "driver_config": {"cookie": COOKIE},
    },
    "kv": {**ETCD, "driver": "etcd"},
    "shop": {**ETCD, "driver": "external", "driver_config": {"argv": ["python3", "my_system.py"], "timeout": 30}},
}
VARIABLES = {"chat_cookie": COOKIE, "heal_for": "1s", "views": {f"shop@{address}": [] for address in ADDRESSES}}
"""What the examples leave to the user."""
KEYS_OF_ANSIBLE = {"changed", "diff", "failed", "invocation", "warnings"}
PUBLIC = {
    str(file.relative_to(PLUGINS)): file
    for file in FILES
    if not yaml.safe_load(documentation(file)["DOCUMENTATION"])["short_description"].startswith("Internal")
}


@contextmanager
def _erlang_nodes() -> Generator[list[Beam]]:
    """Start a node on each address. One epmd serves all of them, because they have the same basename and port."""
    with killing(subprocess.Popen(["epmd", "-port", str(EPMD_PORT)])):
        wait_until(lambda: is_listening("127.0.0.1", EPMD_PORT), 30, "epmd")
        with socket.create_connection(("127.0.0.1", EPMD_PORT)) as registration:
            request = struct.pack(">cHcBHHH4sH", b"x", NODE_PORT, b"M", 0, 6, 6, 4, b"chat", 0)
            registration.sendall(struct.pack(">H", len(request)) + request)
            assert registration.recv(8)[1] == 0
            with running(lambda home: [Beam(f"chat@{one}", one, home, port=NODE_PORT) for one in ADDRESSES]) as nodes:
                yield nodes


def _write_project(home: Path) -> None:
    members = {f"kv{number}": {"ansible_host": address} for number, address in enumerate(ADDRESSES, 1)}
    local = {"ansible_connection": "local", "ansible_python_interpreter": "{{ ansible_playbook_python }}"}
    files = {
        "hosts.yml": {"etcd": {"hosts": members, "vars": local}, "app": {"hosts": {"app1": local}}},
        "prod.cluster.yml": {"plugin": "selfheal.cluster.nodes", "discover": False, "topologies": TOPOLOGIES},
        "upgrade.yml": [{"ansible.builtin.debug": {"msg": "upgraded"}}],
    }
    for name, content in files.items():
        (home / name).write_text(json.dumps(content))
    shutil.copy(ROOT / "tests/system/external/etcd_program.py", home / "my_system.py")
    (home / "shop-ctl").symlink_to(shutil.which("true") or "")
    (home / "resolv.conf").write_text("nameserver 127.0.0.1\n")


@contextmanager
def _site(home: Path) -> Generator[tuple[Ansible, list[Beam]]]:
    """Yield a controller with the user's project, and the unconnected nodes of ``chat``."""
    assert_isolated()
    for address in ADDRESSES:
        subprocess.run(["ip", "address", "add", f"{address}/32", "dev", "lo"], check=True)
    _write_project(home)
    queries = re.findall(r"query: (\S+)", "".join(documentation(file)["EXAMPLES"] for file in PUBLIC.values()))
    with ExitStack() as stack:
        records = dict.fromkeys(queries, ADDRESSES)
        stack.enter_context(nameserver(records, address="127.0.0.1", port=53, zones=("example.net",)))
        stack.enter_context(etcds(3, addresses=ADDRESSES))
        api = stack.enter_context(kube_api())
        pods = {f"chat-{number}": address for number, address in enumerate(ADDRESSES)}
        for pod, address in pods.items():
            api.add_pod(pod, address, namespace="prod", labels={"app": "chat"})
        endpoints = [api.endpoint(address, pod, namespace="prod") for pod, address in pods.items()]
        api.add_service("chat", namespace="prod")
        api.add_slice("chat-1", endpoints, namespace="prod", service="chat")
        ansible = Ansible(home, KUBECONFIG=api.kubeconfig(home / "kubeconfig"), CHAT_COOKIE=COOKIE)
        ansible.environment.update(ANSIBLE_GATHERING="explicit", PATH=f"{ansible.environment['PATH']}:{home}")
        ansible.prefix = ("unshare", "--mount", "sh", "-c", 'mount --bind resolv.conf /etc/resolv.conf && "$@"', "sh")
        yield ansible, stack.enter_context(_erlang_nodes())


def _run_examples(ansible: Ansible, name: str) -> Run:
    arguments = ["-i", "hosts.yml", "-i", "prod.cluster.yml", "-e", json.dumps(VARIABLES)]
    (ansible.home / "examples.yml").write_text(examples_as_playbook(PUBLIC[name], "app"))
    # Each plugin has its own state, because the last example of maintenance leaves a record behind.
    return ansible.playbook("examples.yml", *arguments, SELFHEAL_CLUSTER_MEMORY=str(ansible.home / Path(name).stem))


def _keys(value: Any, known: set[str], prefix: str = "") -> Iterator[str]:
    """Yield the path of each key of a result, down to the depth at which keys are documented."""
    if isinstance(value, list):
        for entry in value:
            yield from _keys(entry, known, prefix)
    elif isinstance(value, Mapping) and any(one.startswith(prefix) for one in known):
        for key, inner in value.items():
            yield prefix + key
            yield from _keys(inner, known, f"{prefix}{key}.")


def _check_result(module: str, result: Mapping[str, Any]) -> None:
    file = PUBLIC[f"modules/{module}.py"]
    known = result_keys(file)
    assert set(_keys(result, known)) - known - KEYS_OF_ANSIBLE == set(), f"{module} returns undocumented keys"
    for key, entry in return_values(file).items():
        assert key in result or entry["returned"] not in ("always", "success"), f"{module} does not return {key}"
        assert type(result.get(key)).__name__ in (entry["type"], "NoneType"), f"{module}: {key}"
    assert result.get("verdict", "whole") == "whole", result
    assert len(result.get("nodes", ADDRESSES)) == len(ADDRESSES), result


@pytest.mark.long
@pytest.mark.isolated
def test_examples_run_as_printed(tmp_path: Path) -> None:
    inventory, first = "inventory/nodes.py", "modules/membership.py"
    with _site(tmp_path) as (ansible, nodes):
        for name in (first, *sorted(PUBLIC.keys() - {first, inventory, "modules/state_copy.py"})):
            run = _run_examples(ansible, name)
            assert run.code == 0, f"{name}: {run.output}"
            assert run.results, f"{name}: {run.output}"
            assert not re.search(r"\.\.\.ignoring|WARNING\]: topology|no hosts matched", run.output), run.output
            for line in run.results:
                module = line["action"].removeprefix("selfheal.cluster.")
                if f"modules/{module}.py" in PUBLIC and name.startswith("modules/"):
                    _check_result(module, line["result"])
            assert not name.startswith("lookup/") or f"chat@{ADDRESSES[2]}" in run.stdout
            assert is_whole(nodes, steady=False)

        for text in documentation(PUBLIC[inventory])["EXAMPLES"].split("\n---\n"):
            (tmp_path / "app.cluster.yml").write_text(text)
            if "vars_from" in text:
                (tmp_path / "inventory").write_text(f"[web]\nweb1\n[web:vars]\nchat_cookie={COOKIE}\n")
                shown = ansible.playbook("selfheal.cluster.status", "-i", "inventory", "-i", "app.cluster.yml").ok()
                assert read_report(shown.stdout, "chat").verdict == "whole"
                continue
            listed = ansible.inventory(tmp_path / "app.cluster.yml", ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED="true")
            (topology,) = yaml.safe_load(text)["topologies"]
            assert len(listed[f"cluster_{topology}"]["hosts"]) == len(ADDRESSES)
