# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the remote calls that run the driver's Erlang scripts on a broker, and describes their failures."""

import logging
from typing import Any

from ..._erldist.calls import RemoteCall
from ..._erldist.errors import BadRpc
from ..._erldist.terms import Atom
from ..._model.errors import UnreachableError
from ..._model.findings import Code
from ..beam.forms import eval_script_call

LISTING_TIME = 30.0
"""Seconds added to the timeout of a script that visits every queue. A broker may have tens of thousands of queues."""

log = logging.getLogger(__name__)


def build_script_call(source: str, purpose: str, **inputs: Any) -> RemoteCall:
    """Build the remote call that runs an Erlang script on a broker.

    :param source: the script's text, from the module ``generated_scripts``.
    :param purpose: the script's name in error messages, such as "the status query".
    :param inputs: the script's inputs, as documented in its file in ``scripts/``. They are sent as data, never as code.
        A set is sent as a sorted list of node names.
    """
    call = eval_script_call(
        source, {"Script@inputs": {Atom(name): _to_erlang_term(value) for name, value in inputs.items()}}
    )
    call.text = purpose
    return call


def unwrap_query_result(answer: Any) -> Any:
    """Return the value of a query, or raise ``UnreachableError`` if the query failed on the node."""
    if isinstance(answer, BadRpc):
        raise UnreachableError(evidence=describe_script_failure(answer), code=Code.REQUEST_REFUSED)
    return answer


def describe_script_failure(error: BadRpc) -> str:
    """Return the error message for a failed script. The raw Erlang error goes only to the debug log."""
    log.debug("%s", error.reason)
    if error.missing:
        return f"{error.summary}, because this release of RabbitMQ has no function {error.missing}"
    return f"{error.summary}. Calls can fail while RabbitMQ starts or stops. If the call fails again, see the debug log"


def seconds_to_milliseconds(seconds: float) -> int:
    return int(seconds * 1000)


def _to_erlang_term(value: Any) -> Any:
    if isinstance(value, bool):
        return Atom("true" if value else "false")
    if isinstance(value, (set, frozenset)):
        return [Atom(name) for name in sorted(value)]
    return value
