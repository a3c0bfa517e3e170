# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides whether another copy of the project has superseded this copy's node list. Uses no I/O and no clock.

A list may omit a node of the newest list only if it follows that list. Git decides this where it can. Otherwise each
copy belongs to the last list that it gave. A copy that belongs to the newest list may change it freely, so a live
source or a revert causes no conflict. Any other copy is behind until its list has the changes that it missed.
"""

from collections.abc import Sequence, Set
from typing import NamedTuple

from .._model.revision import REFUSED, Order, Revision
from .node_lists import MissedChanges, NodeList, are_related, name_in_entry, select_related


class GivenList(NamedTuple):
    """A run's node list, with all that identifies its copy of the project.

    ``copy``: the ID under which the copy's lists are stored.
    ``twins``: with written and live sources, the ID of the copies whose lists differ only by the live answers.
    ``editor``: the copy in words, if it may replace its own list although a new query has given it another ID.
    ``revision``: only for a list that no live source changes. ``is_whole``: whether the discovery is complete.
    ``is_checkout``: whether git should know the revision, if the project is in git.
    ``has_trial``: whether the copy is a schedule whose installation can make its list current.
    """

    names: frozenset[str]
    copy: str
    twins: str = ""
    editor: str | None = None
    revision: Revision | None = None
    is_whole: bool = True
    is_live: bool = False
    is_schedule: bool = False
    is_checkout: bool = False
    has_trial: bool = False


def find_missed_changes(lists: Sequence[NodeList], given: GivenList, members: Set[str]) -> MissedChanges | None:
    """Return the changes of other copies that the given list lacks, or None if it may become the newest.

    :param lists: the recent lists, oldest first.
    :param members: the cluster's members, by their names in the source.
    """
    if lists and given.twins in lists[-1].copies:
        return None
    if given.is_whole and not given.is_live:
        return _compare_written_list(lists, given, members)
    missed = _compare_contents(lists, given.copy, given.names, members if given.is_whole else set())
    if not missed or missed.newest.by == given.editor:
        return None
    if given.is_whole:
        return missed
    # The nodes that a partial list omits prove nothing, so it is behind only if it has a dropped node.
    return missed._replace(added=frozenset()) if missed.is_behind else None


def has_reached_cluster(earlier: frozenset[str], later: frozenset[str], members: Set[str]) -> bool:
    """Return True if the members show any of the changes from one list to a later one."""
    added, dropped = (set(map(name_in_entry, one)) for one in (later - earlier, earlier - later))
    return not (added.isdisjoint(members) and dropped.issubset(members))


def _compare_written_list(lists: Sequence[NodeList], given: GivenList, members: Set[str]) -> MissedChanges | None:
    names = given.names
    related = select_related(lists, names) if names else lists
    if not related or related[-1].names == names:
        return _compare_contents(lists, given.copy, names, None)
    newest, order = related[-1], _compare_revision(related, given)
    if order is Order.NEWER:
        return None
    omitted = newest.names - names
    missed: MissedChanges | None
    if order is Order.OLDER or (omitted and (order is Order.DIVERGED or _awaits_trial(lists, given))):
        missed = MissedChanges(newest, omitted, names - newest.names, is_older=order is Order.OLDER)
    else:
        # All installations of a schedule may have one ID, so only the same commit shows that it is the same copy.
        is_same_copy = order is Order.SAME or (order is Order.BRANCHED and not given.is_schedule)
        missed = _compare_contents(lists, given.copy if is_same_copy else "", names, None)
    applied = _drop_unapplied_lists(related, members)
    if not missed or len(applied) == len(related):
        return missed
    if applied[-1].names == names:
        return missed._replace(is_behind=False)  # the newest list stays, and keeps a node that joins later
    is_own_mistake = given.copy in newest.copies and not any(one.is_merged for one in newest.commits)
    return None if is_own_mistake and not _compare_written_list(applied, given, members) else missed


def _awaits_trial(lists: Sequence[NodeList], given: GivenList) -> bool:
    """Return True for a new installation without a commit of its own, which may be older than all stored lists."""
    is_committed = given.revision and not given.revision.is_edited
    return given.has_trial and not is_committed and all(given.copy not in one.copies for one in lists)


def _compare_revision(related: Sequence[NodeList], given: GivenList) -> Order:
    """Compare the given list's revision with the newest list. ``SAME`` means that git knows of no difference."""
    revision, newest = given.revision, related[-1]
    if revision == REFUSED:
        return Order.UNPROVEN
    if revision and newest.commits:
        order = revision.compare(newest.commits)
        # A list that has been replaced, as by make_current, does not return by being run again.
        own = next((one for one in related if one.names == given.names), NodeList(given.names))
        was_replaced = any(one and one.id == revision.commit.id for one in (own.base, *own.commits))
        return Order.BRANCHED if order is Order.NEWER and was_replaced else order
    if not revision:
        return Order.UNPROVEN if given.is_checkout and newest.commits else Order.SAME
    # The newest list came from uncommitted edits. They may since have been committed on another branch.
    order = revision.compare([newest.base]) if newest.base else Order.SAME
    if revision.lacks_edit and order is not Order.OLDER:
        return Order.DIVERGED
    return Order.SAME if order is Order.NEWER else order  # to follow the base is not to have the edits


def _drop_unapplied_lists(related: Sequence[NodeList], members: Set[str]) -> Sequence[NodeList]:
    """Return the lists without the last ones, if those may be mistakes that have left the cluster as it was."""
    count = max((number for number, one in enumerate(related, 1) if not one.is_unapplied), default=len(related))
    has_reached = any(has_reached_cluster(related[count - 1].names, one.names, members) for one in related[count:])
    return related if has_reached else related[:count]


def _compare_contents(
    lists: Sequence[NodeList], copy: str, names: frozenset[str], members: Set[str] | None
) -> MissedChanges | None:
    """Return the changes since the list to which this copy belongs, unless its own list has them.

    :param members: given for a list that may change by itself. Such a list may have dropped a node again before this
        copy saw it, so only a member puts the copy behind.
    """
    own = [index for index, one in enumerate(lists) if copy in one.copies or one.names == names]
    related = [
        index for index, one in enumerate(lists) if not own and members is None and are_related(one.names, names)
    ]
    if not (own or related):
        return None
    # A copy that has never run was probably edited from the list that it resembles most.
    start = own[-1] if own else min(reversed(related), key=lambda index: len(lists[index].names ^ names))
    base = newest = lists[start]
    for later in lists[start + 1 :]:
        newest = later if are_related(later.names, newest.names) else newest
    if newest is base:
        return None
    added, dropped = newest.names - names, names - newest.names
    if members is not None or not any(one.names == names for one in lists):  # its own edits are not missed changes
        missed, undone = added - base.names, dropped & base.names
    else:
        missed, undone = added, dropped
    if undone or any(members is None or name_in_entry(entry) in members for entry in missed):
        return MissedChanges(newest, added, dropped)
    return MissedChanges(newest, added, dropped, missed, is_behind=False) if missed else None
