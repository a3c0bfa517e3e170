# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The timeout of requests for state and for Events. It is not a topology's option, because topologies share them."""

import os

from .._model.errors import ClusterError

TIMEOUT_VARIABLE = "SELFHEAL_CLUSTER_API_TIMEOUT"
TIMEOUT_NAME = f"environment variable {TIMEOUT_VARIABLE}"
_DEFAULT_SECONDS = 10
_MAX_SECONDS = 60
"""By default, the API server itself ends a request after this time."""


def api_timeout() -> float:
    """Return the seconds for one request, with its retries.

    :raises ClusterError: the environment variable is invalid.
    """
    text = os.environ.get(TIMEOUT_VARIABLE, "").strip() or str(_DEFAULT_SECONDS)
    if not (text.isdecimal() and 1 <= int(text) <= _MAX_SECONDS):
        raise ClusterError(f"{TIMEOUT_VARIABLE} is {text!r}. Set it to a number of seconds from 1 to {_MAX_SECONDS}")
    return float(text)
