# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the runs of many topologies in one process have in common, for as long as they last."""

from __future__ import annotations

from contextlib import contextmanager
from typing import Any, Iterator, Optional, Protocol, TypeVar


class Shareable(Protocol):
    """It is made without arguments, holds nothing at first, and may be used from any thread."""

    def close(self) -> None: ...


T = TypeVar("T", bound=Shareable)


class _Process:
    shared: Optional[dict[type, Any]] = None


_process = _Process()


@contextmanager
def sharing() -> Iterator[None]:
    """Within it, :func:`shared` gives all threads the same objects. They are closed at the end."""
    made = _process.shared = {}
    try:
        yield
    finally:
        _process.shared = None
        for one in list(made.values()):
            one.close()


def shared(kind: type[T]) -> Optional[T]:
    """The one of this kind; None outside of :func:`sharing`."""
    made = _process.shared
    # Atomic, as other threads may be here too
    return None if made is None else made.setdefault(kind, kind())
