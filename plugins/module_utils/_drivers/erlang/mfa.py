# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Converts an option of the form ``[module, function, args]`` (an MFA) from YAML to Erlang terms."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from ..._erldist.calls import RemoteCall
from ..._erldist.errors import BadRpc
from ..._erldist.terms import Atom, TermError, charlist
from ..._model.errors import OptionError
from ..._model.outcomes import Failed


@dataclass(frozen=True)
class CustomFunction:
    """An Erlang function and its arguments, which the user set as ``connect``, ``disconnect`` or ``list_nodes``."""

    option: str
    module: str
    function: str
    args: tuple[Any, ...]

    def build_remote_call(self, *nodes: str) -> RemoteCall:
        """Build the remote call, appending the node names as atoms to the configured arguments."""
        return RemoteCall(self.module, self.function, [*self.args, *(Atom(node) for node in nodes)])

    def describe_failure(self, observer: str, call: RemoteCall, error: BadRpc) -> Failed:
        """Return the finding for a failed call of this function."""
        if error.missing == call.text:
            return Failed.from_template("links.no_function", member=observer, call=call.text, option=self.option)
        return Failed(error.reason)


def parse_mfa(option: str, value: Sequence[Any] | None) -> CustomFunction | None:
    """Parse the custom function in an option, or return None if the option is not set.

    :raises OptionError: the value is not ``[module, function, args]``, or an argument cannot be converted.
    """
    if value is None:
        return None
    if not _is_mfa(value):
        raise OptionError(option, f"{value!r} is not [module, function, [args]]")
    args = tuple(_to_erlang_term(f"{option}[2][{index}]", arg) for index, arg in enumerate(value[2]))
    mfa = CustomFunction(option, value[0], value[1], args)
    try:
        mfa.build_remote_call()
    except TermError as error:
        raise OptionError(option, str(error)) from None
    return mfa


def _is_mfa(value: Sequence[Any]) -> bool:
    return (
        len(value) == 3
        and all(isinstance(part, str) and part for part in value[:2])
        and isinstance(value[2], (list, tuple))
    )


def _to_erlang_term(option: str, value: Any) -> Any:
    match value:
        case bool():
            return Atom("true" if value else "false")
        case str():
            return Atom(value)
        case int() | float():
            return value
        case list() | tuple():
            return [_to_erlang_term(f"{option}[{index}]", item) for index, item in enumerate(value)]
        case dict({"binary": str() as text}) if len(value) == 1:
            return text.encode()
        case dict({"charlist": str() as text}) if len(value) == 1:
            return charlist(text)
    raise OptionError(
        option,
        f"{value!r} cannot be converted to an Erlang term: use a string (an atom), a number, a list, "
        f"{{binary: text}} or {{charlist: text}}",
    )
