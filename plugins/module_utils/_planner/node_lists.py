# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The recent node lists of a project's copies, and how a run adds its own. Uses no I/O and no clock."""

from collections.abc import Sequence
from typing import NamedTuple

from .._model.aliases import host_of
from .._model.revision import Commit, Revision

_AT = " at "
_KEPT_LISTS = 16
_KEPT_COPIES = 16
"""The limit for each list. A CI system may use a new checkout for each run."""
_KEPT_COMMITS = 8


class NodeList(NamedTuple):
    """A list of nodes that a run of ``converge`` has used.

    ``names``: the entries (see :func:`list_entry`).
    ``by``, ``at``: the copy that last made this list the newest, in words, and the Unix time of that run.
    ``copies``: the IDs of the copies whose last list this is.
    ``is_scheduled``: whether the last scheduled run used this list.
    ``commits``: the commits that have given this list since it became the newest, oldest first.
    ``base``: the commit of the checkout that made it the newest, which may have had uncommitted edits. If a
        schedule has the list as uncommitted edits of a later commit, that commit.
    ``is_unapplied``: whether the list comes from runs by hand that have changed nothing, and await no removal.
    """

    names: frozenset[str]
    by: str = ""
    at: float = 0.0
    copies: tuple[str, ...] = ()
    is_scheduled: bool = False
    commits: tuple[Commit, ...] = ()
    base: Commit | None = None
    is_unapplied: bool = False


class MissedChanges(NamedTuple):
    """The nodes that the newest list has ``added`` and ``dropped``, and that a copy's list would change back.

    ``is_behind``: False while these changes have not reached the cluster.
    ``awaited``: the only nodes that a live source has missed, and that are not members yet.
    ``is_older``: whether git shows that the copy's list is older.
    """

    newest: NodeList
    added: frozenset[str]
    dropped: frozenset[str]
    awaited: frozenset[str] = frozenset()
    is_older: bool = False
    is_behind: bool = True


def list_entry(name: str, address: str | None) -> str:
    """Return a node as a list has it. Another machine that takes over a node's name is another entry."""
    return f"{name}{_AT}{address}" if address and address not in name else name


def name_in_entry(entry: str) -> str:
    return entry.rpartition(_AT)[0] or entry


def are_related(one: frozenset[str], other: frozenset[str]) -> bool:
    """Return True if two lists share a node, even a renamed one. If not, they describe two clusters."""
    if not set(map(name_in_entry, one)).isdisjoint(map(name_in_entry, other)):
        return True
    return any(
        {entry.rpartition(_AT)[2] for entry in first if _AT in entry}
        & {host_of(entry.rpartition(_AT)[2]) for entry in second}
        for first, second in ((one, other), (other, one))
    )


def select_related(lists: Sequence[NodeList], names: frozenset[str]) -> list[NodeList]:
    """Return the lists of the cluster that has these nodes."""
    return [one for one in lists if one.names == names or are_related(one.names, names)]


def with_commit(
    lists: Sequence[NodeList], names: frozenset[str], revision: Revision, is_schedule: bool = False
) -> list[NodeList]:
    """Return the lists after a current copy has shown that this revision has the list ``names``.

    The commit is only the list's base if the files are edited, or if another list has that commit or a later merged
    one. Git then does not explain why this list is the newest.
    """
    commit = revision.commit

    def add_commit(own: NodeList) -> NodeList:
        if revision.is_edited:
            # A schedule repeats its edits. Without their base, they would look like new edits of a later list.
            keeps_base = own.base and not (is_schedule and revision.is_later_than(own.base))
            return own if keeps_base else own._replace(base=commit)
        if own.commits and own.commits[-1].id == commit.id:
            return own._replace(commits=(*own.commits[:-1], max(own.commits[-1], commit)))  # merged if either is
        others = (other for one in lists if are_related(one.names, names) for other in one.commits)
        known = (*own.commits, *(other for other in others if other.is_merged or other.id == commit.id))
        is_before_base = own.base and own.base.id != commit.id and not revision.is_later_than(own.base)
        if is_before_base or not all(map(revision.is_later_than, known)):
            return own._replace(base=own.base or commit)
        commits = (*own.commits, commit)
        return own._replace(commits=(commits[0], *commits[1:][1 - _KEPT_COMMITS :]))

    return [add_commit(one) if one.names == names else one for one in lists]


def with_awaited_nodes(
    lists: Sequence[NodeList], given: NodeList, missed: MissedChanges, has_history: bool
) -> list[NodeList]:
    """Return the recent lists after a run of a copy that is not behind, but lacks nodes that may yet become members.

    The copy's own changes count, and the newest list keeps those nodes.
    """
    names = given.names | missed.awaited
    is_unchanged = missed.newest.names == names and any(one.names == given.names for one in lists)
    updated = with_list_of_run(lists, given, not is_unchanged, has_history)
    if is_unchanged:
        return updated
    newest = next((one for one in updated if one.names == names), NodeList(names, missed.newest.by, missed.newest.at))
    return [*(one for one in updated if one is not newest), newest][-_KEPT_LISTS:]


def with_list_of_run(lists: Sequence[NodeList], given: NodeList, is_current: bool, has_history: bool) -> list[NodeList]:
    """Return the recent lists after a run of one copy.

    :param given: the run's list, with the run's copy alone.
    :param is_current: whether the list becomes the newest. If not, the copy is behind.
    :param has_history: whether to keep the lists that no copy has any more, so that an unknown copy can match them.
    """
    (copy,) = given.copies
    same = next((one for one in lists if one.names == given.names), None)
    if not (same or is_current):
        return list(lists)  # the copy stays with the last list that it had in common with the others
    updated = []
    for one in lists:
        is_scheduled = one is same if given.is_scheduled else one.is_scheduled
        copies = tuple(other for other in one.copies if other != copy or one is same)
        if one is same and copy not in copies:
            copies = (*copies, copy)[-_KEPT_COPIES:]
        updated.append(one._replace(copies=copies, is_scheduled=is_scheduled))
    related = select_related(updated, given.names)
    if not same:
        updated.append(given)
    elif is_current and related[-1].names != given.names:
        moved = updated.pop(lists.index(same))
        updated.append(NodeList(moved.names, given.by, given.at, moved.copies, moved.is_scheduled))
    kept = [one for one in updated if one.copies or has_history or one is updated[-1]]
    while len(kept) > _KEPT_LISTS:
        kept.remove(min(kept[:-1], key=lambda one: (one.is_scheduled, bool(one.copies))))
    return kept
