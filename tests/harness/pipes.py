# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A helper that narrows the optional streams of a subprocess."""

from typing import IO, AnyStr


def pipe[AnyStr: (bytes, str)](stream: IO[AnyStr] | None) -> IO[AnyStr]:
    """Return a subprocess's stream, asserting that it was opened as a pipe."""
    assert stream is not None
    return stream
