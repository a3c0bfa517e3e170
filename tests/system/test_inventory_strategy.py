# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The strategy ``inventory`` with the real ``ansible-inventory``: any doubt makes the discovery partial or failed."""

from __future__ import annotations

import json
import os
from pathlib import Path
from typing import Any

import pytest
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_source
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.registry import discover

from tests.harness.ansible.command import Ansible
from tests.harness.sources.inventory import GROUP, InventoryScript, write_script

SECRET = "hunter-two"
HOSTS = f"{GROUP}:\n  hosts:\n    one:\n      password: {SECRET}\n      ansible_host: 127.0.0.2\n"
CACHING_PLUGIN = '''
from pathlib import Path
from ansible.plugins.inventory import BaseInventoryPlugin, Cacheable

DOCUMENTATION = """
name: caching
short_description: Lists the addresses in a file
extends_documentation_fragment: [inventory_cache]
options: {plugin: {description: The name}}
"""

class InventoryModule(BaseInventoryPlugin, Cacheable):
    NAME = "caching"

    def parse(self, inventory, loader, path, cache=True):
        super().parse(inventory, loader, path)
        self._read_config_data(path)
        if not cache or "hosts" not in self._cache:
            self._cache["hosts"] = Path(path).with_name("addresses").read_text().split()
        for host in self._cache["hosts"]:
            if host == "denied":
                self.display.warning("region b is skipped")
            else:
                inventory.add_host(host)
'''

pytestmark = pytest.mark.long


@pytest.fixture(autouse=True)
def private_ansible(ansible: Ansible, monkeypatch: pytest.MonkeyPatch) -> None:
    for name, value in ansible.environment.items():
        monkeypatch.setenv(name, value)
    monkeypatch.chdir(ansible.home)


def discovered(files: dict[str, str], *sources: str, **config: Any) -> Discovery:
    """Write the files, and poll the sources, which are all of these files by default."""
    for name, text in files.items():
        Path(name).parent.mkdir(exist_ok=True)
        Path(name).write_text(text)
    found = discover(parse_source({"strategy": "inventory", "config": {"sources": [*(sources or files)], **config}}))
    assert SECRET not in repr(found)
    return found


def test_host_pattern_selects_nodes_from_script_and_constructed_inventories(tmp_path: Path) -> None:
    InventoryScript(tmp_path / "a.sh").lists(["127.0.0.2", "127.0.0.3", "127.0.0.4"], password=SECRET, tags="x")
    constructed = {
        "plugin": "ansible.builtin.constructed",
        "groups": {"spare": "ansible_host == '127.0.0.4'"},
        "compose": {"state": "'not_ready' if ansible_host == '127.0.0.3' else 'ready'"},
    }
    # The reserved variable name and the dash in a group name cause warnings that do not affect the hosts.
    files = {"b.yml": json.dumps(constructed), "c.yml": f"web-1:\n  hosts:\n    w:\n      tags: {SECRET}\n"}
    found = discovered(files, "a.sh", *files, hosts=f"{GROUP}:!spare", state_variable="state")
    assert (found.status, found.reasons) == ("complete", ())
    assert {node.name: node.state for node in found.nodes} == {"127.0.0.2": "ready", "127.0.0.3": "not_ready"}


def test_inventory_discovery_is_unaffected_by_ansible_log_and_cache_settings(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("ANSIBLE_DEBUG", "true")
    Path("facts").mkdir()
    for key in ("one", "s1_one"):  # the name of the file depends on the version of ansible-core
        Path("facts", key).write_text("{}")
    Path("ansible.cfg").write_text(
        "[defaults]\nlog_path = log\nforce_color = true\nask_vault_pass = true\nverbose_to_stderr = true\n"
        "fact_caching = jsonfile\nfact_caching_connection = facts\n[inventory]\nexport = true\n"
    )
    hosts = f"[g]\none password={SECRET}\n[g:vars]\nansible_host=127.0.0.2\n[all]\n127.0.0.3\n"
    found = discovered({"hosts": hosts})
    assert (found.status, found.names) == ("complete", {"127.0.0.2", "127.0.0.3"})
    assert sorted(os.listdir("facts")) == ["one", "s1_one"]
    assert not Path("log").exists()


def test_inventory_cache_is_bypassed_and_a_plugin_warning_makes_the_discovery_partial(
    ansible: Ansible, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("ANSIBLE_INVENTORY_PLUGINS", "plugins")
    source = {"plugin": "caching", "cache": True, "cache_plugin": "jsonfile", "cache_connection": "cache"}
    files = {"plugins/caching.py": CACHING_PLUGIN, "cloud.yml": json.dumps(source), "addresses": "127.0.0.2"}
    assert discovered(files, "cloud.yml").names == {"127.0.0.2"}
    Path("addresses").write_text("127.0.0.3 denied")
    cached = ansible.inventory(Path("cloud.yml"), ANSIBLE_INVENTORY_PLUGINS="plugins")
    assert cached["ungrouped"]["hosts"] == ["127.0.0.2"]
    found = discovered({}, "cloud.yml")
    assert (found.status, found.names) == ("partial", {"127.0.0.3"})
    assert "region b is skipped" in found.reasons[0]


def test_script_stderr_empty_file_and_templated_address_each_make_the_discovery_partial(tmp_path: Path) -> None:
    write_script(tmp_path / "a.sh", f"echo zone b timed out >&2; {InventoryScript.listing(['127.0.0.3'])}")
    files = {"empty": "", "hosts.yml": HOSTS + "    two: {ansible_host: '{{ ip }}', ip: 127.0.0.4}\n"}
    found = discovered(files, "a.sh", *files)
    assert (found.status, found.names) == ("partial", {"127.0.0.2", "127.0.0.3"})
    message, empty, template = found.reasons
    assert "zone b timed out" in message
    assert f"{tmp_path}/empty is empty" in empty
    assert "'two'" in template


@pytest.mark.parametrize(
    ("name", "text", "fact"),
    [
        ("broken.yml", f"{HOSTS}    : broken: {SECRET}", "YAML"),
        ("unknown.yml", "plugin: no.such.plugin", "no.such.plugin"),
        ("words.yml", "127.0.0.3\n", "as INI"),
        ("not_executable.sh", "#!/bin/sh\n/opt/list-hosts\n", "chmod +x"),
        ("chat.cluster.yml", "plugin: selfheal.cluster.nodes", "cluster file cannot be a source"),
    ],
)
def test_one_bad_file_in_a_directory_fails_the_discovery(name: str, text: str, fact: str) -> None:
    found = discovered({"sources/a.yml": HOSTS, f"sources/{name}": text}, "sources")
    assert found.status == "failed"
    assert fact in found.reasons[0]


def test_failing_script_that_is_also_valid_ini_fails_the_discovery(tmp_path: Path) -> None:
    write_script(tmp_path / "a.sh", "false")
    found = discovered({"hosts.yml": HOSTS}, "hosts.yml", "a.sh", hosts=GROUP)
    assert found.status == "failed"
    assert f"{tmp_path}/a.sh failed" in found.reasons[0]


def test_missing_source_fails_the_discovery(tmp_path: Path) -> None:
    found = discovered({"hosts.yml": HOSTS}, "hosts.yml", "absent.yml")
    assert found.status == "failed"
    assert f"{tmp_path}/absent.yml does not exist" in found.reasons[0]


def test_unknown_group_fails_the_discovery_but_an_empty_group_does_not() -> None:
    found = discovered({"hosts.yml": f"{HOSTS}spare: {{}}\n"}, hosts=f"{GROUP}:sparse")
    assert found.status == "failed"
    assert "config.hosts: 'sparse'" in found.reasons[0]
    assert discovered({}, "hosts.yml", hosts="spare") == Discovery.complete([])


def test_encrypted_source_needs_the_vault_password(monkeypatch: pytest.MonkeyPatch) -> None:
    encrypted = VaultLib().encrypt(HOSTS, VaultSecret(b"vault-password")).decode()  # type: ignore[no-untyped-call]
    found = discovered({"hosts.yml": encrypted, "password": "vault-password"}, "hosts.yml")
    assert found.status == "failed"
    assert "vault" in found.reasons[0]
    monkeypatch.setenv("ANSIBLE_VAULT_PASSWORD_FILE", "password")
    found = discovered({}, "hosts.yml")
    assert (found.reasons, found.names) == ((), {"127.0.0.2"})
