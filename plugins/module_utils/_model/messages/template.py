# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The templates of messages, and the next steps that they name.

A template's texts are format strings. Their fields are a finding's facts, and also ``nodes``, ``observer`` and
``evidence`` (the first example). ``keys`` are the nodes' names for a command, unless a fact has them.
A fact that a finding does not have is empty.

===================  ===============================================================================
``{nodes}``          the finding's nodes, or "the node" in a text that has no subject
``{peers:nodes}``    the names of other nodes, or of one
``{entries}``        a text, a number, or the first entries of a list
``{nodes:is|are}``   the singular or the plural, for a list or a count
``{since:time}``     a Unix time with its zone. ``clock`` omits the zone, and ``due`` rounds up
``{fence:?text}``    the text if the fact is set. With ``!`` instead of ``?``, if it is not
===================  ===============================================================================
"""

from collections.abc import Mapping
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from ..findings import Code
    from ..reasons import Reason

ALLOW_NEW_CLUSTER = {"converge_policy_override": {"allow_new_cluster": True}}


class Playbook(NamedTuple):
    """A run of one of the collection's playbooks, for the topology.

    ``purpose``: the start of the sentence, such as "To end the pause".
    ``variables``: the extra variables. A text among their values is a format string.
    """

    purpose: str
    name: str
    variables: Mapping[str, object] = frozendict()


class Shell(NamedTuple):
    """A shell command. Each of its words is a format string, and is quoted.

    ``on``: the fact that has the nodes on which to run it, such as ``nodes``. Empty means where the module runs.
    """

    purpose: str
    words: tuple[str, ...]
    on: str = ""


class Wait(NamedTuple):
    """A time at which the problem clears. ``until`` is the fact that has the time, which the cause shows."""

    until: str


type NextStep = Playbook | Shell | Wait


class Template(NamedTuple):
    """The message of one variant of a code. No text ends with a full stop.

    ``cause``: the subject, the fact and its consequence.
    ``remedy``: the advice for which no command exists. It starts with a capital letter.
    ``headline``: the subject and the fact in a few words, which the cause then explains. A text without nodes omits it.
    ``needs_subject``: the cause does not name the nodes, so each output puts them and their step before it.
    """

    code: Code | Reason
    cause: str
    remedy: str = ""
    step: NextStep | None = None
    headline: str = ""
    needs_subject: bool = False
