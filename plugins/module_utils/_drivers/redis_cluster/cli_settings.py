# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derives the options of redis-cli from ``driver_config``. Paths become absolute, to work from any directory."""

import os
from collections.abc import Mapping
from typing import Any

from .cli import Cli


def build_cli(config: Mapping[str, Any]) -> Cli:
    """Return the settings that all nodes share. ``config``: the option ``driver_config``."""
    tls, options = config["tls"], []
    if tls is not None:
        cert = tls.get("client_cert")
        files = {"--cacert": tls.get("ca_cert"), "--cert": cert, "--key": tls.get("client_key") or cert}
        options = ["--tls", *(word for flag, path in files.items() if path for word in (flag, os.path.abspath(path)))]
        options += [] if tls.get("validate_certs", True) else ["--insecure"]
    has_login = bool(config["username"] or config["password"])
    return Cli(tls_options=tuple(options), username=config["username"], has_login=has_login)
