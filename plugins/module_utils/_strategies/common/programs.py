# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the program that lists the nodes, for the strategies ``command`` and ``inventory``."""

import asyncio
import os
from collections.abc import Mapping, Sequence
from typing import Any

from ..._model.errors import DiscoveryError, UnreachableError
lazy from ..._io import process

NESTED_VARIABLE = "SELFHEAL_CLUSTER_IN_DISCOVERY"
"""Set in the program's environment, so that a cluster file that the program reads does not start the program again."""
NESTED_PROBLEM = (
    "a cluster file cannot be a source of nodes, because reading it would start the discovery again. Remove it from "
    "config.sources"
)


def run_program(
    label: str,
    argv: Sequence[str],
    timeout: float,
    directory: str | None,
    max_output: int,
    environment: Mapping[str, str] | None = None,
) -> process.FinishedCommand:
    """Run a program and return its output and exit status. A non-zero exit code does not raise an error.

    :param label: the program's name in messages.
    :param environment: variables to add to the environment of this process.
    :raises DiscoveryError: the program could not start, timed out or printed more than ``max_output`` bytes.
    """
    if os.environ.get(NESTED_VARIABLE):
        raise DiscoveryError(
            f"{label} was not started, because this discovery is running inside another discovery's program, which "
            "could cause endless recursion"
        )
    if directory and not os.path.isdir(directory):
        raise DiscoveryError(f"{label} cannot run in {directory}, which is not a directory")
    variables = {**os.environ, **(environment or {}), NESTED_VARIABLE: "1"}
    try:
        return asyncio.run(process.run_to_exit(label, argv, timeout, directory, variables, max_output))
    except process.CommandTimeoutError as error:
        raise DiscoveryError(f"{error}. Check why the program is slow, or raise config.timeout") from None
    except UnreachableError as error:
        raise DiscoveryError(str(error)) from None


def resolve_config_path(config: Mapping[str, Any], path: str) -> str:
    """Return the absolute form of a path that may be relative to ``config.directory``."""
    return os.path.abspath(os.path.join(config["directory"] or "", os.path.expanduser(path)))
