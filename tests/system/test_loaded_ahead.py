# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When Ansible's main process loads the code of a run: not for one task, and not in each fork of many."""

from __future__ import annotations

import pytest

from tests.harness.ansible.command import Ansible

_FILTER = """import sys

class FilterModule:
    def filters(self):
        return {"is_loaded": lambda name: name in sys.modules}
"""
_RUNS = "ansible_collections.selfheal.cluster.plugins.module_utils._run.runs"


@pytest.mark.parametrize(
    ("modules", "strategy"),
    [(("membership_info", "membership"), "linear"), (("membership", "membership_info"), "free")],
)
def test_it_is_loaded_for_the_second_task(ansible: Ansible, modules: tuple[str, str], strategy: str) -> None:
    ansible.forks = False
    (ansible.home / "filter_plugins").mkdir()
    (ansible.home / "filter_plugins" / "is_loaded.py").write_text(_FILTER)
    options = {"strategy": "static", "config": {"nodes": []}, "driver_config": {"cookie": "never sent"}}
    look = {"ansible.builtin.debug": {"msg": f"{{{{ '{_RUNS}' | is_loaded }}}}"}}
    tasks = [task for module in modules for task in ({f"selfheal.cluster.{module}": options}, look)]
    play = {"hosts": "localhost", "gather_facts": False, "strategy": strategy, "tasks": tasks}
    results = ansible.playbook([play]).ok().results
    assert [line["result"]["msg"] for line in results[1::2]] == [False, True]
