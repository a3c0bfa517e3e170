# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides what an installation does with a node list that another copy of the project has superseded."""

from ...module_utils._model.names import abbreviate_names
from ...module_utils._model.results import SupersededResult

_CONFIRM = "If this list is the right one, install it again with -e schedule_make_current=true"


def may_become_current(newer: SupersededResult) -> bool:
    """Return True if the list needs no confirmation: it omits no running member, and is not known to be older."""
    return newer["running"] == [] and not newer["is_older"]


def describe_outdated_list(topology: str, newer: SupersededResult) -> str:
    order = "git shows that this one is older" if newer["is_older"] else "git does not show that this one is newer"
    omits = removes = ""
    if newer["running"] is None:
        omits = " The trial could not check whether it omits a running member."
    elif newer["running"]:
        omits = f" It omits running members: {abbreviate_names(newer['running'])}."
        removes = ", which confirms their removal"
    return (
        f"topology {topology!r}: {newer['by']} has used another node list, and {order}.{omits} A schedule with this "
        f"list removes no member. Update this checkout, and install it again. {_CONFIRM}{removes}"
    )
