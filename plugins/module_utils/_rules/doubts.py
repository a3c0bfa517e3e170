# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides which doubts of a driver refuse a step, and words the advice to accept them.

A driver yields a doubt for each loss of data that a step may cause, also if the check that would rule it out cannot
run. Only ``policy.accept_loss`` lifts a doubt.
"""

import re
from collections.abc import Iterable, Sequence
from fnmatch import fnmatchcase
from typing import NamedTuple

from .._model.findings import Refusal
from .._model.names import abbreviate_names
from .._model.reasons import Reason
lazy from .._model.messages.renderer import describe_one_run

_MAX_ENTRIES = 20
"""A command with more entries gets one pattern for each kind instead."""


class Doubt(NamedTuple):
    """Why a step may lose data, with the remedy, and the entries of ``policy.accept_loss`` that allow the step."""

    cause: str
    names: tuple[str, ...]


def is_data_loss_accepted(data_name: str, accept_loss: Iterable[str]) -> bool:
    """Return True if the name of a piece of data matches a pattern in ``policy.accept_loss``."""
    return any(fnmatchcase(data_name, pattern) for pattern in accept_loss)


def escape_data_name(data_name: str) -> str:
    """Return the entry of ``policy.accept_loss`` for only this data, which also survives Ansible's templating."""
    return re.sub(r"[*?\[{\r\n]", r"[\g<0>]", data_name)


def find_unaccepted(names: Iterable[str], accept_loss: Sequence[str]) -> tuple[str, ...]:
    return tuple(name for name in dict.fromkeys(names) if not is_data_loss_accepted(name, accept_loss))


def merge_doubts(doubts: Iterable[Doubt], accept_loss: Sequence[str]) -> Doubt | None:
    """Return one doubt for all that the user has not accepted, or None."""
    left = [one for one in doubts if find_unaccepted(one.names, accept_loss)]
    names = find_unaccepted((name for one in left for name in one.names), accept_loss)
    return Doubt(". ".join(dict.fromkeys(one.cause for one in left)), names) if left else None


def refuse_doubts(doubts: Iterable[Doubt], accept_loss: Sequence[str], reason: Reason = Reason.DATA) -> Refusal | None:
    """Return the refusal of a planned step, for which ``_planner/obstacles.py`` builds the command."""
    if doubt := merge_doubts(doubts, accept_loss):
        return Refusal(f"{_advise(doubt)} for one run (converge_policy_override)", reason, doubted=doubt.names)
    return None


def describe_doubts(doubts: Iterable[Doubt], accept_loss: Sequence[str], later: Iterable[Doubt] = ()) -> str:
    """Return why a step outside a plan is refused, with the variable that allows it, or an empty string.

    :param later: the doubts about the run's other steps. The variable also accepts those of the same kinds.
    """
    doubt = merge_doubts(doubts, accept_loss)
    if not doubt:
        return ""
    kinds = set(map(_kind_of, doubt.names))
    alike = (name for one in later for name in one.names if _kind_of(name) in kinds and name not in doubt.names)
    further = find_unaccepted(alike, accept_loss)
    entries = [escape_data_name(name) for name in (*doubt.names, *further)]
    if len(entries) > _MAX_ENTRIES:
        entries = [f"{kind}:*" for kind in sorted(kinds)]
    variables = {"converge_policy_override": {"accept_loss": [*accept_loss, *entries]}}
    others = f", and {abbreviate_names(further)} for the other members" if further else ""
    return f"{_advise(doubt)}{others}, or run once, {describe_one_run(variables)}"


def why_removal_would_lose_data(only: Iterable[str], accept_loss: Sequence[str], advice: str = "") -> Refusal | None:
    """Return a refusal if removing a member would lose data that ``policy.accept_loss`` does not cover.

    :param only: the names of the data that would be lost with this member.
    :param advice: a sentence on another way to keep the data.
    """
    lost = find_unaccepted(only, accept_loss)
    cause = (
        "removing the member would lose data: the other members hold no replica, or too few, of "
        f"{abbreviate_names(lost)}. To keep the data, bring the member back with its disk, or move the data if it runs"
    )
    return refuse_doubts([Doubt(f"{cause}. {advice}" if advice else cause, lost)], accept_loss, Reason.LAST_COPY)


def _advise(doubt: Doubt) -> str:
    return f"{doubt.cause}. To accept that risk, add {abbreviate_names(doubt.names)} to policy.accept_loss"


def _kind_of(name: str) -> str:
    return name.partition(":")[0]
