# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lines of the debug log that describe a round: its observation, its plan and the outcomes of its actions.

Only names, addresses, states and reasons are logged. Options and node attributes may hold secrets and are left out.
"""

import logging

from .._io.debug_log import join_names, log
from .._model.observation import Observation
from .._model.outcomes import Done, Outcome
from .._model.plan import Action, Plan
from .._results.islands import links_to_report


def log_observation(observation: Observation) -> None:
    if not log.isEnabledFor(logging.DEBUG):
        return
    for name, view in sorted(links_to_report(observation).items()):
        down = f"; down: {join_names(view.down)}" if view.down else ""
        log.debug(
            "%s reports peers: %s%s%s",
            name,
            join_names(view.connected_peers),
            down,
            "; stopping" if view.stopping else "",
        )
    for name, why in sorted(observation.unreachable.items()):
        log.debug("%s is unreachable: %s", name, why.reason)
    table = observation.member_table
    if table:
        log.debug(
            "member table: leader %s, quorum %d, tolerance %d", table.leader, table.quorum, table.failure_tolerance
        )
        for entry in table.entries:
            log.debug(
                "member %s (%s): %s, %s", entry.name, entry.id, entry.state, "voter" if entry.voter else "no vote"
            )


def log_plan(plan: Plan) -> None:
    if not log.isEnabledFor(logging.DEBUG):
        return
    for action in plan.actions:
        log.debug(
            "decision: %s (%s)%s", _describe_action(action), action.reason, action.detail and f": {action.detail}"
        )
    for blocker in (one.reason for one in plan.blockers):
        log.debug("not whole: %s", blocker)
    if not plan.actions:
        log.debug("decision: nothing to do")


def log_outcome(action: Action, outcome: Outcome, seconds: float) -> None:
    """Log the outcome of an action, and the ``seconds`` since its stage (batch of actions) started."""
    reason = "" if isinstance(outcome, Done) else f": {outcome.reason}"
    log.debug("%s: %s after %.3f s%s", _describe_action(action), type(outcome).__name__.lower(), seconds, reason)


def _describe_action(action: Action) -> str:
    verb = f"{action.kind} {action.refused} of" if action.refused else action.kind
    return f"{verb} {action.node}" + (f" on {action.observer}" if action.observer else "")
