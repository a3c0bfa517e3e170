# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the remote calls that make a member evaluate Erlang code, given as source text or as syntax trees.

Erlang calls a syntax tree a "form". The trees follow "The Abstract Format" in the ERTS User's Guide, with every line
number set to 0.
"""

from collections.abc import Mapping
from typing import Any

from ..._erldist.calls import RemoteCall
from ..._erldist.encoder import EncodedTerm
from ..._erldist.terms import Atom

type Form = tuple[Any, ...]

EMPTY: Form = (Atom("nil"), 0)


def erlang_atom(name: str) -> Form:
    return (Atom("atom"), 0, Atom(name))


def erlang_integer(value: int) -> Form:
    return (Atom("integer"), 0, value)


def erlang_variable(name: str) -> Form:
    return (Atom("var"), 0, Atom(name))


def erlang_tuple(*parts: Form) -> Form:
    return (Atom("tuple"), 0, list(parts))


def erlang_list(*parts: Form) -> Form:
    form = EMPTY
    for part in reversed(parts):
        form = (Atom("cons"), 0, part, form)
    return form


def erlang_call(module: str, function: str, *args: Form) -> Form:
    return (Atom("call"), 0, (Atom("remote"), 0, erlang_atom(module), erlang_atom(function)), list(args))


def erlang_length(value: Form) -> Form:
    return erlang_call("erlang", "length", value)


def erlang_operator(operator: str, one: Form, other: Form) -> Form:
    return (Atom("op"), 0, Atom(operator), one, other)


def erlang_match(pattern: Form, value: Form) -> Form:
    return (Atom("match"), 0, pattern, value)


def erlang_block(*expressions: Form) -> Form:
    return (Atom("block"), 0, list(expressions))


def erlang_if(condition: Form, yes: Form, no: Form) -> Form:
    clauses: list[Form] = [
        (Atom("clause"), 0, [erlang_atom(name)], [], [body]) for name, body in (("true", yes), ("false", no))
    ]
    return (Atom("case"), 0, condition, clauses)


def try_catch(body: Form, handler: Form) -> Form:
    """Build the Erlang expression ``try Body catch _:_ -> Handler end``. Handler cannot use Body's variables."""
    any_exception = erlang_tuple(erlang_variable("_"), erlang_variable("_"), erlang_variable("_"))
    return (Atom("try"), 0, [body], [], [(Atom("clause"), 0, [any_exception], [], [handler])], [])


def erlang_fun(body: Form) -> Form:
    """Build an Erlang fun that takes no arguments."""
    return (Atom("fun"), 0, (Atom("clauses"), [(Atom("clause"), 0, [], [], [body])]))


def list_filter(name: str, source: Form, *conditions: Form) -> Form:
    """Build the filtering list comprehension ``[Name || Name <- Source, Conditions...]``."""
    return (Atom("lc"), 0, erlang_variable(name), [(Atom("generate"), 0, erlang_variable(name), source), *conditions])


def list_comprehension(pattern: Form, source: Form, value: Form) -> Form:
    """Build the list comprehension ``[Value || Pattern <- Source]``."""
    return (Atom("lc"), 0, value, [(Atom("generate"), 0, pattern, source)])


def eval_call(expression: Form | EncodedTerm, bindings: Mapping[str, Any]) -> RemoteCall:
    """Build the remote call that evaluates an Erlang syntax tree (a form) on a member.

    :param bindings: the values of the form's variables, by name.
    """
    # erl_eval:expr/5 only evaluates, whereas expr/2 also runs erl_lint on every call.
    no_handler = Atom("none")
    bound = [(Atom(name), value) for name, value in bindings.items()]
    return RemoteCall("erl_eval", "expr", [expression, bound, no_handler, no_handler, Atom("value")])


def eval_script_call(source: str, bindings: Mapping[str, Any]) -> RemoteCall:
    """Build the remote call that parses and evaluates Erlang source text on a member.

    Use this function for long code, which would be unreadable if written as a syntax tree.

    :param source: Erlang expressions; the last one gives the result. Pass outside data only through ``bindings``.
    :param bindings: the values of the source's variables, by name.
    """
    second, none = erlang_integer(2), erlang_atom("none")
    text = erlang_call("unicode", "characters_to_list", erlang_variable("Source"))  # a binary is cheaper to encode
    tokens = erlang_call("erlang", "element", second, erlang_call("erl_scan", "string", text))
    parsed = erlang_call(
        "erlang", "hd", erlang_call("erlang", "element", second, erlang_call("erl_parse", "parse_exprs", tokens))
    )
    answer = erlang_call("erl_eval", "expr", parsed, erlang_variable("Bindings"), none, none, erlang_atom("value"))
    # erl_eval needs the bindings sorted by name.
    bound = [(Atom(name), bindings[name]) for name in sorted(bindings)]
    return eval_call(answer, {"Source": f"begin {source} end.".encode(), "Bindings": bound})
