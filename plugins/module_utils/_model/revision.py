# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The git commit from which a node list comes, and its order relative to other commits. Uses no I/O."""

from collections.abc import Sequence
from enum import Enum
from typing import NamedTuple

_TIME, _EDITED, _LACKS_EDIT = "t", "e", "lacks"


class Commit(NamedTuple):
    """A commit's abbreviated ID and its committer's Unix time.

    ``is_merged``: whether the remote's main branch was at this commit. A shallow clone is assumed to have that branch.
    """

    id: str
    time: int
    is_merged: bool = False


class Order(Enum):
    """A revision's place relative to a recorded list.

    ``BRANCHED``: it descends from a commit that had the list, but may lack a later decision for that list.
    ``UNPROVEN``: it may follow the list, but has none of its commits.
    """

    NEWER = "newer"
    SAME = "same"
    BRANCHED = "branched"
    UNPROVEN = "unproven"
    DIVERGED = "diverged"
    OLDER = "older"


class Revision(NamedTuple):
    """A commit and its history.

    ``horizon``: in a shallow clone, the time before which ``ancestors`` is incomplete. Otherwise 0.
    ``main_edits``: the times at which the remote's main branch last changed the list, if this revision has those edits.
    ``is_edited``: whether the files have uncommitted edits, of which ``commit`` is the base.
    ``lacks_edit``: whether it lacks the main branch's last edit of the list, or a local branch has a later edit.
    """

    commit: Commit
    ancestors: tuple[str, ...] = ()
    horizon: int = 0
    main_edits: tuple[int, ...] = ()
    is_edited: bool = False
    lacks_edit: bool = False

    def to_text(self) -> str:
        """Return the revision as one word, in which a schedule gets it."""
        commit, time, is_merged = self.commit
        history = (*(f"{_TIME}{one}" for one in self.main_edits), *[_LACKS_EDIT] * self.lacks_edit, *self.ancestors)
        return "-".join(map(str, (commit, f"{time}{_EDITED * self.is_edited}", int(is_merged), self.horizon, *history)))

    @classmethod
    def from_text(cls, text: str) -> Revision | None:
        try:
            commit, time, is_merged, horizon, *history = text.split("-")
            return cls(
                Commit(commit, int(time.rstrip(_EDITED)), is_merged == "1"),
                tuple(one for one in history if not one.startswith((_TIME, _LACKS_EDIT))),
                int(horizon),
                tuple(int(one[1:]) for one in history if one.startswith(_TIME)),
                time.endswith(_EDITED),
                _LACKS_EDIT in history,
            )
        except ValueError:
            return None

    def is_later_than(self, other: Commit) -> bool:
        return other.id in self.ancestors or other.time < self.commit.time

    def compare(self, commits: Sequence[Commit]) -> Order:
        """Compare this revision with a list that all of these commits have, oldest first.

        A later time counts only on the main branch: a checkout that has not fetched makes new commits too.
        """
        if commits[-1].id == self.commit.id:
            return Order.NEWER if self.is_edited else Order.SAME
        follows = [one.id in self.ancestors or (self.is_edited and one.id == self.commit.id) for one in commits]
        last_merged = max((index for index, one in enumerate(commits) if one.is_merged), default=0)
        recorded = commits[last_merged]
        continues_main = follows[last_merged] and recorded.is_merged and self.commit.is_merged
        if self.commit.time < commits[-1].time and not (
            follows[-1] or continues_main or (self.is_edited and any(follows))
        ):
            return Order.OLDER
        later_edits = sum(time > recorded.time for time in self.main_edits) or int(self.horizon > recorded.time)
        # One edit after an unmerged commit may be its squash merge or rebase, or the work of a colleague who lacks it.
        if any(follows[last_merged:]) or later_edits > int(not recorded.is_merged):
            return Order.NEWER
        if any(follows):
            return Order.BRANCHED
        return Order.UNPROVEN if later_edits else Order.DIVERGED


REFUSED = Revision(Commit("", 0), is_edited=True)
"""The revision in a repository that git refuses to read, because another user owns it."""
