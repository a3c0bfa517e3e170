# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The messages about nodes that stay outside the cluster: unready pods, lost members, and deploys during a pause."""

from ..findings import Code
from ..reasons import Reason
from .template import Playbook, Template

_STILL_LISTED = "the cluster has lost {nodes}, which the source still lists"
_PAUSED = "the topology is paused until {until:time}{note:? ({note})}, so this task connects no node"
_IT = "{nodes:?{nodes}}{nodes:!it}"

MEMBERS = {
    "lacks_links": Template(Code.APART, _IT + " {nodes:has|have} no link to {peers:nodes}"),
    "no_link": Template(Code.APART, _IT + " {nodes:runs, but has|run, but have} no link to the cluster"),
    "not_in_table": Template(Code.APART, _IT + " {nodes:runs, but is|run, but are} not in the member list"),
    "cut_off": Template(Code.APART, _IT + " {nodes:runs, but is|run, but are} cut off from the members"),
    "not_ready": Template(
        Code.APART,
        "{nodes} {nodes:is|are} not ready, and {nodes:has|have} not been a working member since {since:time}",
        "Look for the cause in {nodes:its log|their logs}{is_left_out:?. If a node must join before it can be ready, "
        "set config.include_not_ready: true, or list the node as ready}",
    ),
    "lost_from_table": Template(
        Reason.CHANGING,
        _STILL_LISTED,
        "Delete no node's data. Check whether the start options of {restarted:nodes} create a new cluster",
    ),
    "lost_from_mesh": Template(
        Reason.CHANGING, _STILL_LISTED, "Start each node that is down. The next converge run then connects it"
    ),
    "wait_during_pause": Template(Reason.PAUSED, _PAUSED, step=Playbook("To end the pause", "pause", {"for": "0"})),
    "wait_during_paused_until": Template(Reason.PAUSED, _PAUSED, "To end the pause, remove the option paused_until"),
}
