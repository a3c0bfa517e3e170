# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks reading all views with one ``membership_info`` task against one ``erl_call`` task per member."""

from collections.abc import Iterator
from functools import partial

from tests.benchmarks.commands import Commands, static
from tests.benchmarks.findings import Finding, time_alternately
from tests.benchmarks.rows.views import DRIVER_TIMEOUT, members

_FORKS = 50


def findings(quick: bool) -> Iterator[Finding]:
    """Yield the results. The baseline's hosts are local, so it is faster than it would be over SSH."""
    for count in [5] if quick else [10, 50]:
        with members(count) as (nodes, epmd_port, home):
            commands = Commands(home)
            ours = {
                "selfheal.cluster.membership_info": {
                    "topology": "chat",
                    **static(nodes, epmd_port=epmd_port, timeout=DRIVER_TIMEOUT),
                },
                "register": "found",
                "failed_when": f"found.views | length != {count}",
            }
            theirs = {
                "ansible.builtin.command": "erl_call -name {{ node }} -a 'erlang nodes'",
                "register": "found",
                "changed_when": False,
                "failed_when": f"found.stdout.count('app') != {count - 1}",
                "environment": {"ERL_EPMD_PORT": str(epmd_port)},
            }
            hosts = {f"host{number}": {"node": node.name} for number, node in enumerate(nodes)}
            one, each = commands.inventory("one"), commands.inventory("each", hosts)
            our_play, their_play = commands.playbook("ours", ours), commands.playbook("theirs", theirs)
            rivals = {
                "membership_info": partial(commands.run, "ansible-playbook", "-i", one, our_play),
                "one erl_call task per member": partial(
                    commands.run, "ansible-playbook", "-i", each, "--forks", str(_FORKS), their_play
                ),
            }
            goals = {"one erl_call task per member": 0.155} if count == 50 else {}
            yield Finding(
                "Read the views through Ansible", count, time_alternately(rivals, 1 if quick else 5), goals=goals
            )
