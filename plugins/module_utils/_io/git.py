# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads from git which commit last changed the files that hold a node list."""

import os
import re
import subprocess
from collections.abc import Callable, Sequence

from .._model.revision import REFUSED, Commit, Revision

_ID_LENGTH = 10
_MAX_COMMITS = 200
_TIMEOUT = 30.0
_MAIN_BRANCHES = ("HEAD", "main", "master")
_SUBMODULE_MODE = "160000"
_VARIABLE_DIRECTORIES = ("group_vars", "host_vars")
_IGNORED_WITHOUT_NODES = re.compile(r"!! (.*/)?(group_vars|host_vars|__pycache__|\.[^/]+)(/.*)?")
"""A line of ``git status`` for an ignored file that lists no host, such as a secret that a CI job has written."""


def read_revision(paths: Sequence[str]) -> Revision | None:
    """Return the revision of these cluster files and inventories, or None unless git tracks them.

    The revision is the last commit or merge that changed them or their variables, so other commits leave it as it is.
    """
    files = [os.path.realpath(path) for path in paths]
    beside = (os.path.join(os.path.dirname(file), name) for file in files for name in _VARIABLE_DIRECTORIES)
    with_variables = [*files, *dict.fromkeys(beside)]

    def git(*arguments: str) -> str:
        options = ("-C", os.path.dirname(files[0]), "--no-optional-locks", "--literal-pathspecs")
        # Ansible's run_command needs a module, and the controller calls this function too.
        return subprocess.run(  # noqa: S603  # pylint: disable=ansible-bad-function
            ["git", *options, *arguments],  # noqa: S607
            stdin=subprocess.DEVNULL,
            capture_output=True,
            timeout=_TIMEOUT,
            check=True,
        ).stdout.decode(errors="replace")

    try:
        git("ls-files", "--error-unmatch", "--", *files)
        changes = git("status", "--porcelain", "-z", "--ignored", "--untracked-files=all", "--", *with_variables)
        is_edited = not all(map(_IGNORED_WITHOUT_NODES.fullmatch, changes.split("\0")[:-1]))
        if is_edited and f":{_SUBMODULE_MODE} " in git("diff-index", "--ignore-submodules=dirty", "HEAD", "--", *files):
            return None  # a pull leaves a submodule at its old commit, which would look like an edit of the new list
        return _compare_with_branches(git, _read_history(git, with_variables, is_edited), files)
    except subprocess.CalledProcessError as error:
        return REFUSED if b"safe.directory" in error.stderr else None
    except OSError, ValueError, LookupError, subprocess.SubprocessError:
        return None


def _read_history(git: Callable[..., str], paths: Sequence[str], is_edited: bool) -> Revision:
    limit = f"--max-count={_MAX_COMMITS}"
    edits = git("rev-list", limit, "--timestamp", "--full-history", "--topo-order", "HEAD", "--", *paths)
    (last, time), *earlier = _parse_times(edits).items()
    times, parents = _parse_history(git("rev-list", "--header", limit, "HEAD" if is_edited else last, "--"))
    is_shallow = not parents.issubset(times) and git("rev-parse", "--is-shallow-repository").strip() == "true"
    ancestors = tuple(sorted({*times, *parents, *dict(earlier)} - {last}))
    horizon = min(times.values()) if is_shallow else 0
    return Revision(Commit(last, time, is_shallow), ancestors, horizon, is_edited=is_edited)


def _compare_with_branches(git: Callable[..., str], revision: Revision, files: Sequence[str]) -> Revision:
    """Add which edits of the list the revision has from the remote's main branch, and whether it lacks any."""

    def find_edits(count: int, *commits: str) -> dict[str, int]:
        return _parse_times(git("rev-list", f"--max-count={count}", "--timestamp", *commits, "--", *files))

    own, main = revision.commit, _find_main_branch(git)
    on_main = find_edits(2, "--first-parent", main) if main else {}
    has_main = on_main.keys() <= {own.id, *revision.ancestors}
    elsewhere = find_edits(1, "--branches", "^HEAD").values()
    # A merged branch is not on this line. A later commit of the main branch may lack it.
    is_merged = own.is_merged or (bool(main) and f"\n{own.id}" in "\n" + git("rev-list", "--first-parent", main, "--"))
    return revision._replace(
        commit=own._replace(is_merged=is_merged),
        main_edits=tuple(time for time in on_main.values() if has_main and time > revision.horizon),
        lacks_edit=not has_main or any(time > max(find_edits(1, "HEAD").values()) for time in elsewhere),
    )


def _find_main_branch(git: Callable[..., str]) -> str:
    """Return the commit of the main branch of ``origin``, or else of another remote."""
    patterns = (f"refs/remotes/*/{name}" for name in _MAIN_BRANCHES)
    found = git("for-each-ref", "--format=%(refname) %(objectname)", *patterns).splitlines()
    return min(found, key=lambda line: not line.startswith("refs/remotes/origin/"), default="").rpartition(" ")[2]


def _parse_times(output: str) -> dict[str, int]:
    return {commit[:_ID_LENGTH]: int(time) for time, commit in map(str.split, output.splitlines())}


def _parse_history(output: str) -> tuple[dict[str, int], set[str]]:
    """Return the commits' times and parents. Raw headers name the parents even if a shallow clone lacks those."""
    times: dict[str, int] = {}
    parents: set[str] = set()
    for entry in output.split("\0")[:-1]:
        commit, *header = entry.partition("\n\n")[0].split("\n")
        (times[commit[:_ID_LENGTH]],) = (int(line.split()[-2]) for line in header if line.startswith("committer "))
        parents.update(line.split()[1][:_ID_LENGTH] for line in header if line.startswith("parent "))
    return times, parents
