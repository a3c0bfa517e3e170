# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The possible outcomes of an action."""

from dataclasses import dataclass

from .findings import Code, Finding


@dataclass(frozen=True)
class Done:
    """The action succeeded, and the members confirm it."""


@dataclass(frozen=True)
class Failed(Finding):
    """The finding that the action failed, and that no part of it can still take effect."""

    code: Code = Code.STEP_FAILED


@dataclass(frozen=True)
class Pending:
    """The members report that the action is still in progress.

    ``progress``: a description of the progress. ``is_change``: whether this call changed the member list.
    ``is_partial``: whether this reports one finished part of a longer action that the driver is continuing.
    ``is_postponed``: whether the driver has not begun the action, because the next round can plan it better.
    """

    reason: str
    progress: str = ""
    is_change: bool = False
    is_partial: bool = False
    is_postponed: bool = False


@dataclass(frozen=True)
class Unknown:
    """The action may have taken effect or may still do so, for example because the call timed out after it was sent."""

    reason: str


type Outcome = Done | Failed | Pending | Unknown


def was_performed(outcome: Outcome) -> bool:
    """Return True if the action took effect, even if a pruned node has come back at once."""
    return isinstance(outcome, Done) or (isinstance(outcome, Failed) and outcome.code == Code.NODE_RETURNS)
