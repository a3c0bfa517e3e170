# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the run's ``--extra-vars``: the words that Ansible drops, and the options that a printed command needs."""

import json
import re
from collections.abc import Collection, Iterator

from ansible import context
from ansible.parsing.splitter import parse_kv, split_args
from ansible.parsing.utils.yaml import from_yaml

from .playbooks import is_own_playbook
from .variables import ROLE_VARIABLES, TOPOLOGY

_LOOSE_WORDS = "_raw_params"
_PLACEHOLDER = "PUT_YOUR_VALUE_HERE"
"""What a printed command has instead of a value that may be a secret."""
_WORD = re.compile(r"[\w./:~-]+")
_CUT_OFF = "A value in -e has a space, where Ansible cuts it off. Put it in quotes of its own: -e \"{}='A B'\"."
_OURS = TOPOLOGY.union(*ROLE_VARIABLES.values(), ("for", "why"))
_FOR_ONE_RUN = _OURS.difference(TOPOLOGY, ("converge_default_memory",)).union(
    ("node", "topology_paused_until", "topology_wait_timeout", _LOOSE_WORDS)
)
_WITHOUT_SECRETS = (
    *("converge_default_memory", "topology_driver", "topology_max_rounds", "topology_memory", "topology_name"),
    *("topology_policy", "topology_strategy"),
)
_LOGIN = tuple(f"ansible_{word}" for word in ("become", "become_user", "connection", "host", "port", "user"))
"""These choose the machine and the user that have the state. In a user's playbook they are for servers."""


def describe_faulty_extra_vars(variables: Collection[str]) -> str | None:
    """Return the error for a placeholder that was pasted, or for dropped words. Return None if there is none.

    In the user's own playbook, only the dropped words of our variables count.
    Ansible reads ``-e "for=2 hours"`` as two seconds. The message repeats only our own names, because any other word
    may be part of a secret.
    """
    texts = context.CLIARGS.get("extra_vars", ())
    if pasted := next((text for text in texts if text.endswith(f"={_PLACEHOLDER}")), None):
        name = pasted.rpartition("=")[0].rpartition(" ")[2]
        return f"In -e {name}=, replace {_PLACEHOLDER} with the value that you gave the run which printed the command."
    for text in texts if _LOOSE_WORDS in variables else ():
        name = None
        for word in () if text.startswith(("@", "{")) else split_args(text):
            if _LOOSE_WORDS not in (parsed := parse_kv(word)):
                name = next(iter(parsed), name)
            elif name in _OURS or not is_own_playbook():
                if name is None:
                    return "-e has a word without a name. Write -e NAME=VALUE, or -e @FILE for a file."
                return _CUT_OFF.format(name if name in _OURS else "NAME")
    return None


def own_variable_arguments() -> Iterator[str]:
    """Yield the options that give a command the variables that may select the cluster or its state.

    The user has to fill in a value that may be a secret. With the placeholder, a template could select another cluster,
    so a run refuses it.
    """
    shown = _WITHOUT_SECRETS if "args" not in context.CLIARGS or is_own_playbook() else _WITHOUT_SECRETS + _LOGIN
    for text in context.CLIARGS.get("extra_vars", ()):
        if text.startswith("@"):
            yield from ("-e", text)
            continue
        for name, value in (from_yaml(text) if text.startswith("{") else parse_kv(text)).items():
            if name in shown and "!vault" not in text and "__ansible_vault" not in text:
                is_word = isinstance(value, str) and _WORD.fullmatch(value)
                yield from ("-e", f"{name}={value}" if is_word else json.dumps({name: value}, default=str))
            elif name not in _FOR_ONE_RUN and not name.startswith("ansible_"):
                yield from ("-e", f"{name}={_PLACEHOLDER}")
