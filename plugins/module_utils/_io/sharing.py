# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A registry of objects, such as connections and caches, that all topologies in one process share."""

from collections.abc import Generator
from contextlib import contextmanager
from typing import Any, Protocol


class ThreadSafeResource(Protocol):
    """The protocol for objects that threads share. Such an object is thread-safe and takes no constructor arguments.

    A new instance must be empty.
    """

    def close(self) -> None: ...


_instances: dict[type, Any] | None = None


@contextmanager
def share_instances() -> Generator[None]:
    """Enable :func:`get_shared_instance` for all threads within a ``with`` block, then close the shared objects."""
    global _instances
    instances = _instances = {}
    try:
        yield
    finally:
        _instances = None
        for instance in list(instances.values()):
            instance.close()


def get_shared_instance[T: ThreadSafeResource](kind: type[T]) -> T | None:
    """Return the shared instance of a class, or None outside :func:`share_instances`."""
    instances = _instances
    # setdefault is atomic, so concurrent threads get the same instance.
    return None if instances is None else instances.setdefault(kind, kind())
