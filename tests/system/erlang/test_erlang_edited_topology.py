# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A host that an edit of the host pattern leaves out is removed by the printed command, without a wait."""

import pytest

from tests.harness.ansible import inventories
from tests.harness.ansible.command import Ansible
from tests.harness.erlang.beam import beams, is_whole, join, static_mesh


@pytest.mark.long
def test_printed_command_removes_the_host_that_the_pattern_excludes(tmp_path):
    with beams(3) as nodes:
        join(nodes)
        lines = (
            f"web{number} ansible_host={node.name.partition('@')[2]} node={node.name}"
            for number, node in enumerate(nodes, 1)
        )
        (tmp_path / "hosts.ini").write_text("\n".join(("[web]", *lines)))
        ansible = Ansible(tmp_path)

        def converge(hosts):
            config = {"sources": ["hosts.ini"], "hosts": hosts, "name_variable": "node"}
            policy = {"scope": ["app@*"], "confirmation_interval": 0}
            topology = static_mesh(nodes, strategy="inventory", config=config, policy=policy)
            file = inventories.write(tmp_path, {"chat": topology})
            return ansible.playbook("selfheal.cluster.converge", "-i", str(file)).ok()

        converge("web")
        refused = converge("web:!web3")
        assert "another version of this topology" in refused.text
        assert is_whole(nodes)
        ansible.paste(refused, "To remove").ok()
        assert (nodes[2].peers(), is_whole(nodes[:2])) == (frozenset(), True)
