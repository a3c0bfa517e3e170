# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives ``ansible-inventory`` UTF-8 copies of the files that start with a byte order mark.

Ansible cannot read UTF-16, and in an INI file it takes the mark for a part of the first group or host.
"""

import codecs
import os
import re
import tempfile
from collections.abc import Callable, Collection, Generator, Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path

from ..._io.text import decode_file, is_damaged_utf16
from ..._model.errors import DiscoveryError
from .messages import read_source
from .settings import IGNORED_BY_DEFAULT

_MARKS = (codecs.BOM_UTF8, codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)


@contextmanager
def decoded_sources(sources: Sequence[str], place: str | None) -> Generator[tuple[list[str], Callable[[str], str]]]:
    """Yield the paths to give to Ansible, and a function that puts the user's paths back into a message.

    :param place: the directory in which the copies lie meanwhile.
    :raises DiscoveryError: a file is damaged, or a copy cannot be made.
    """
    marked = {source: set(_find_marked(Path(source))) for source in sources}
    if not any(marked.values()):
        yield list(sources), str
        return
    with tempfile.TemporaryDirectory(dir=place) as root:
        paths = [f"{root}/{index}{one}" if marked[one] else one for index, one in enumerate(sources)]
        try:
            for source, path in zip(sources, paths, strict=True):
                if marked[source]:  # Ansible also reads the group_vars beside a source
                    _mirror(Path(source).parent, Path(path).parent, marked[source])
        except OSError as error:
            raise DiscoveryError(
                f"{source} has a byte order mark (BOM), and cannot be converted: {error.strerror}. Save it as UTF-8 "
                "without a BOM"
            ) from None
        yield paths, lambda message: re.sub(rf"{re.escape(root)}/\d+", "", message)


def _find_marked(path: Path) -> Iterator[Path]:
    with suppress(OSError):  # reported with Ansible's messages
        if path.is_dir():
            for name in os.listdir(path):
                yield from () if IGNORED_BY_DEFAULT.fullmatch(name) else _find_marked(path / name)
        elif path.is_file() and read_source(str(path)).startswith(_MARKS):
            yield path


def _mirror(real: Path, copy: Path, marked: Collection[Path]) -> None:
    """Copy the marked files and their directories, and link to everything else."""
    if real in marked:
        if is_damaged_utf16(content := real.read_bytes()):
            raise DiscoveryError(f"{real} is UTF-16 that is cut off or mixed with another encoding. Save it as UTF-8")
        copy.write_text(decode_file(content), encoding="utf-8")
        copy.chmod(real.stat().st_mode)
    elif any(real in one.parents for one in marked):
        copy.mkdir(parents=True)
        for entry in real.iterdir():
            _mirror(entry, copy / entry.name, marked)
    else:
        copy.symlink_to(real)
