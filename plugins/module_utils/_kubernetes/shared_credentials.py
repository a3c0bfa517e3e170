# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One run of a credential plugin for all topologies of a process that sign in with it.

The plugins of the clouds are large programs that ask a server. Their answer says until when it holds:
https://kubernetes.io/docs/reference/access-authn-authz/authentication/#input-and-output-formats
"""

from __future__ import annotations

import threading
import time
from concurrent.futures import Future
from typing import Callable, Collection, Hashable, NamedTuple, Optional

from ansible_collections.selfheal.cluster.plugins.module_utils._io.sharing import shared
from ansible_collections.selfheal.cluster.plugins.module_utils._io.threads import in_a_thread

_MARGIN = 60.0
"""Seconds before their end from which credentials are not used again: clocks differ, and a list takes its time."""
LONGEST = 300.0
"""The most seconds for which they are used: what a plugin signs in with may have been replaced."""


class Credentials(NamedTuple):
    """``user``: the keys of a user in a kubeconfig. ``expire``: in seconds since 1970; 0 where that is not known."""

    user: dict[str, str]
    expire: float


class _Run(NamedTuple):
    """``began``: a time of ``time.monotonic``."""

    began: float
    answer: Future[Credentials]

    @property
    def token(self) -> Optional[str]:
        """What it gave, if that is a token alone. A certificate is not kept: its refusal may look like any fault."""
        user = self.answer.result().user if self.answer.done() and not self.answer.exception() else {}
        return user["token"].strip() if set(user) == {"token"} else None

    @property
    def is_of_use(self) -> bool:
        if not self.answer.done():
            return True
        if not self.token or time.monotonic() - self.began >= LONGEST:
            return False
        return time.time() < self.answer.result().expire - _MARGIN


class _Runs:
    """The last run of each plugin."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._runs: dict[Hashable, _Run] = {}

    def answer_of(self, plugin: Hashable, run: Callable[[], Credentials]) -> Future[Credentials]:
        with self._lock:
            self._runs = {key: one for key, one in self._runs.items() if one.is_of_use}
            if plugin not in self._runs:
                self._runs[plugin] = _Run(time.monotonic(), in_a_thread(run))
            return self._runs[plugin].answer

    def forget(self, tokens: Collection[str]) -> None:
        with self._lock:
            self._runs = {key: one for key, one in self._runs.items() if one.token not in tokens}

    def close(self) -> None:
        with self._lock:
            self._runs = {}


def shared_credentials(plugin: Hashable, run: Callable[[], Credentials]) -> Credentials:
    """Within ``sharing``, those of an earlier run that still hold, or of a run under way. Else those of a new one.

    :param plugin: all that its answer depends on.
    :raises Exception: what the run raises.
    """
    runs = shared(_Runs)
    return runs.answer_of(plugin, run).result() if runs else run()


def forget_tokens(refused: Collection[str]) -> None:
    """Have the plugins run again that gave these, which an API server has refused."""
    runs = shared(_Runs)
    if runs:
        runs.forget(refused)
