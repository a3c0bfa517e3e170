# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Real git repositories, whose commits are a minute apart.

origin = Origin(tmp_path)
laptop = origin.clone()
laptop.commit({"hosts.ini": "…"}).push()
runner = origin.clone(depth=1)                # as a CI job does
"""

import os
import subprocess
from collections.abc import Mapping
from itertools import count, islice
from pathlib import Path

from tests.harness.processes import output_of

_SETTINGS = ("-c", "user.name=Test", "-c", "user.email=test@example.net", "-c", "init.defaultBranch=main")


class Origin:
    """A bare repository. ``step``: the seconds between the times of two git commands."""

    def __init__(self, directory: Path, step: int = 60) -> None:
        self._directory, self._numbers, self._times = directory, count(1), count(1_700_000_000, step)
        self._url = f"file://{directory}/origin.git"
        self.git(directory, "init", "--bare", "origin.git")
        self.git(directory / "origin.git", "config", "uploadpack.allowAnySHA1InWant", "true")

    def git(self, directory: Path, *arguments: str) -> str:
        time = f"{next(self._times)} +0000"
        environment = {"PATH": os.environ["PATH"], "GIT_COMMITTER_DATE": time, "GIT_AUTHOR_DATE": time}
        command = ["git", *_SETTINGS, *arguments]
        return output_of(command, cwd=directory, env=environment).strip()

    def advance(self, steps: int) -> int:
        """Let the time of this many git commands pass, and return the first."""
        return min(islice(self._times, steps))

    def clone(self, depth: int = 0, commit: str = "") -> Checkout:
        """Return a new checkout of the branch, or of one commit. Without a depth, it has the whole history."""
        made = Checkout(self, self._directory / f"checkout-{next(self._numbers)}")
        limit = [f"--depth={depth}"] if depth else []
        if commit:
            self.git(self._directory, "init", made.path.name)
            made.git("fetch", *limit, self._url, commit)
            made.git("checkout", commit)
        else:
            self.git(self._directory, "clone", *limit, self._url, made.path.name)
        return made


class Checkout:
    def __init__(self, origin: Origin, path: Path) -> None:
        self._origin, self.path = origin, path

    def git(self, *arguments: str) -> str:
        return self._origin.git(self.path, *arguments)

    @property
    def head(self) -> str:
        return self.git("rev-parse", "HEAD")

    def write(self, files: Mapping[str, str]) -> Checkout:
        for name, text in files.items():
            (self.path / name).parent.mkdir(parents=True, exist_ok=True)
            (self.path / name).write_text(text)
        return self

    def commit(self, files: Mapping[str, str]) -> Checkout:
        self.write(files).git("add", "--all")
        self.git("commit", "--allow-empty", "--message=Edit")
        return self

    def commit_often(self, count: int, name: str) -> Checkout:
        """Make many commits that each change one file, in a single git process."""
        branch, time = self.git("symbolic-ref", "HEAD"), self._origin.advance(count)
        commits = "".join(
            f"commit {branch}\ncommitter Test <test@example.net> {time + number} +0000\ndata 4\nEdit\n"
            + ("" if number else f"from {self.head}\n")
            + f"M 644 inline {name}\ndata <<END\nnumber: {time + number}\nEND\n"
            for number in range(count)
        )
        subprocess.run(["git", "fast-import", "--quiet"], cwd=self.path, input=commits, text=True, check=True)
        self.git("reset", "--hard")
        return self

    def switch(self, branch: str, start: str = "") -> Checkout:
        """Check out a branch, which is created if ``start`` is given."""
        self.git("checkout", *(("-b", branch, start) if start else (branch,)))
        return self

    def push(self) -> Checkout:
        self.git("push", "origin", "HEAD:main")
        return self

    def pull(self) -> Checkout:
        self.git("pull", "--rebase", "origin", "main")
        return self
