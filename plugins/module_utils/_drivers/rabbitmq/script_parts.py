# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The call builder and reply parsers that all Erlang scripts share. No I/O."""

from __future__ import annotations

from typing import Any, Iterable

from ..._erldist.calls import RemoteCall
from ..._erldist.terms import Atom
from ..common.beam.forms import script


def script_call(source: str, **inputs: Any) -> RemoteCall:
    """Build the call that evaluates a script on a broker.

    :param source: a constant of ``generated_scripts``.
    :param inputs: the inputs that the script's file in ``scripts/`` documents. They are sent as terms, never as code.
    """
    return script(source, {"Script@inputs": {Atom(name): value for name, value in inputs.items()}})


def refused(answer: Any) -> str:
    if answer == "aborted":
        return "nothing was done: another run is changing this cluster"
    if isinstance(answer, tuple) and answer[:1] == ("clients",):
        return f"nothing was done: {answer[1]} of its clients could not be disconnected"
    return f"RabbitMQ refuses it: {atoms_in(answer)}"


def is_undecided(answer: Any) -> bool:
    """Return True if the change may still happen although the call has returned."""
    return "timeout" in atoms_in(answer)


def atoms(names: Iterable[str]) -> list[Atom]:
    return [Atom(name) for name in sorted(names)]


def atoms_in(answer: Any) -> str:
    """Return the atoms of an answer for a message. Anything else could be user data."""
    found: list[str] = []
    rest: list[Any] = [answer]
    while rest and len(found) < 6:
        one = rest.pop(0)
        if isinstance(one, tuple):
            rest = [*one, *rest]
        elif isinstance(one, str) and one.isprintable():
            found.append(str(one))
    return " ".join(found) or "something else than ok"
