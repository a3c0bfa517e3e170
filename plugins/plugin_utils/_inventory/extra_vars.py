# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detects words in ``--extra-vars`` that Ansible drops. It reads ``-e "for=2 hours"`` as two seconds."""

from collections.abc import Collection

from ansible import context
from ansible.parsing.splitter import parse_kv, split_args

from .playbooks import is_own_playbook
from .variables import ROLE_VARIABLES, TOPOLOGY

_LOOSE_WORDS = "_raw_params"
_CUT_OFF = "A value in -e has a space, where Ansible cuts it off. Put it in quotes of its own: -e \"{}='A B'\"."
_OURS = TOPOLOGY.union(*ROLE_VARIABLES.values(), ("for", "why"))


def describe_dropped_words(variables: Collection[str]) -> str | None:
    """Return the error for dropped words, or None. In the user's own playbook, only our variables count.

    The message repeats only our own names, because any other word may be part of a secret.
    """
    for text in context.CLIARGS.get("extra_vars", ()) if _LOOSE_WORDS in variables else ():
        name = None
        for word in () if text.startswith(("@", "{")) else split_args(text):
            if _LOOSE_WORDS not in (parsed := parse_kv(word)):
                name = next(iter(parsed), name)
            elif name in _OURS or not is_own_playbook():
                if name is None:
                    return "-e has a word without a name. Write -e NAME=VALUE, or -e @FILE for a file."
                return _CUT_OFF.format(name if name in _OURS else "NAME")
    return None
