# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the Erlang cookie from the driver's options or from the default cookie files."""

import os
from collections.abc import Mapping
from typing import Any

from ..._io.secrets import read_secret_file
from ..._io.text import decode_file
from ..._model.errors import OptionError

_MAX_BYTES = 4096


def load_cookie(driver_config: Mapping[str, Any]) -> str:
    """Return the Erlang cookie from ``cookie``, ``cookie_file`` or the current user's default cookie file.

    The defaults are ``~/.erlang.cookie`` and, since OTP 25, ``$XDG_CONFIG_HOME/erlang/.erlang.cookie``.

    :raises OptionError: both options are given, or no cookie can be read.
    """
    inline, path = driver_config["cookie"], driver_config["cookie_file"]
    if inline and path:
        raise OptionError("driver_config.cookie_file", "give cookie or cookie_file, not both")
    if inline:
        if any(character > "\xff" for character in inline):
            raise OptionError("driver_config.cookie", "an Erlang cookie cannot have characters outside Latin-1")
        return str(inline)
    if path:
        return _read_cookie_file(os.path.expanduser(path))
    for default in _default_cookie_files():
        if os.path.exists(default):
            if not os.access(default, os.R_OK):
                raise OptionError("driver_config.cookie_file", f"is not set, and this user cannot read {default!r}")
            return _read_cookie_file(default)
    raise OptionError(
        "driver_config.cookie",
        f"no Erlang cookie was found: set cookie or cookie_file, or make {_default_cookie_files()[0]!r} "
        "readable for this user",
    )


def _default_cookie_files() -> list[str]:
    home = os.path.expanduser("~")
    config = os.environ.get("XDG_CONFIG_HOME") or os.path.join(home, ".config")
    return [os.path.join(home, ".erlang.cookie"), os.path.join(config, "erlang", ".erlang.cookie")]


def _read_cookie_file(path: str) -> str:
    option = "driver_config.cookie_file"
    content = read_secret_file(option, path, _MAX_BYTES + 1)
    lines = [line for line in decode_file(content).split("\n") if line.strip()]
    if len(content) > _MAX_BYTES:
        raise OptionError(option, f"{path!r} is larger than {_MAX_BYTES} bytes, so it is not a cookie file")
    if len(lines) != 1:
        raise OptionError(option, f"{path!r} does not contain exactly one line with a cookie")
    if not lines[0].isascii():
        raise OptionError(option, f"{path!r} has characters outside ASCII, which Erlang does not allow in this file")
    return lines[0]
