#!/usr/bin/python
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The module with which the role ``converge`` takes the events for the hook ``on_event`` from the stored state."""

DOCUMENTATION = r"""
module: event_queue
short_description: Internal - take the next event for the hook on_event
author:
  - The selfheal.cluster maintainers (@selfheal)
description:
  - For the role P(selfheal.cluster.converge#role) only. It may change in any release.
extends_documentation_fragment:
  - selfheal.cluster.discovery
  - selfheal.cluster.membership
  - selfheal.cluster.attributes
  - selfheal.cluster.attributes.action_group
  - selfheal.cluster.attributes.in_process
options:
  step:
    description:
      - V(next) takes the next event, and V(finish) takes none.
      - The action plugin handles V(receive), which waits for a loop's next event, and V(test), which makes one up.
    type: str
    choices: [next, finish, receive, test]
    required: true
  delivered:
    description: The ID of the event for which the hook has succeeded.
    type: str
  failed:
    description: The IDs of the events for which the hook has failed in this run. Without O(delivered), the hook has
      just failed.
    type: list
    elements: str
    default: []
  only_trouble:
    description: Whether to leave the other events waiting.
    type: bool
    default: false
  failed_early:
    description: Whether the run has failed before it read the cluster.
    type: bool
    default: false
  holder:
    description: The process that runs the hook. The action plugin sets this.
    type: str
  event_timeout:
    description: The time limit of the hook.
    type: str
    default: "60"
  cluster_file:
    description: See O(selfheal.cluster.membership#module:cluster_file).
    type: path
  hook_id:
    description: See O(selfheal.cluster.membership#module:hook_id).
    type: str
attributes:
  check_mode:
    support: full
  diff_mode:
    support: none
  idempotent:
    support: full
"""

EXAMPLES = r"""
- name: Take the next event
  selfheal.cluster.event_queue:
    topology: web
    strategy: dns
    config:
      query: web.example.net
      node_basename: web
    step: next
"""

RETURN = r"""
event:
  description: The event for which to run the hook.
  returned: if one is due
  type: dict
  sample: {id: 3f9c2a7be0d14c55, event: member_left, node: web@10.0.0.4}
"""

from ..module_utils import _python_check  # noqa: F401  # pylint: disable=unused-import
from ..module_utils._config.values import parse_duration
from ..module_utils._model.errors import ClusterError
from ..module_utils._model.results import ModuleResult
from ..module_utils._module import Command, CommandRequest, run_as_module
from ..module_utils._reconcile.event_delivery import DEFAULT_TIMEOUT, QUEUE_SPEC, open_queue


def run_module(request: CommandRequest) -> ModuleResult:
    params, unchanged = request.params, {"changed": False}
    if request.check_mode:
        return ModuleResult(unchanged)
    try:
        timeout = parse_duration("event_timeout", params["event_timeout"])
        queue = open_queue(params, request.context, params["holder"], timeout, params["failed_early"])
        if params["failed"] and not params["delivered"]:
            queue.record_failure()
        is_by_hand = not request.context.is_scheduled
        delivery = queue.advance(
            params["delivered"], params["step"] == "next", is_by_hand, params["failed"], params["only_trouble"]
        )
    except ClusterError as error:  # after an early failure, the run has reported the same error
        problems = [] if params["failed_early"] else [f"the events for the hook on_event have to wait: {error}"]
        return ModuleResult(unchanged, list(map(request.format_failure, problems)))
    warnings = [request.format_failure(delivery.warning)] if delivery.warning else []
    return ModuleResult({**unchanged, **({"event": delivery.event} if delivery.event else {})}, warnings)


COMMAND = Command(
    {
        **QUEUE_SPEC,
        "step": {"type": "str", "required": True, "choices": ["next", "finish", "receive", "test"]},
        "delivered": {"type": "str"},
        "failed": {"type": "list", "elements": "str", "default": []},
        "only_trouble": {"type": "bool", "default": False},
        "failed_early": {"type": "bool", "default": False},
        "holder": {"type": "str"},
        "event_timeout": {"type": "str", "default": DEFAULT_TIMEOUT},
    },
    run_module,
)


def main() -> None:
    run_as_module(COMMAND)


if __name__ == "__main__":
    main()
