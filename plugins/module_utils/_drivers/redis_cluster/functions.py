# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copies function libraries to a primary that is about to get slots. Redis replicates them only within a shard."""

from .connection import CommandRefusedError
from .key_transfer import MigrationEndpoint
from .replies import LIST_LIBRARIES, parse_libraries


async def copy_function_libraries(source: MigrationEndpoint, target: MigrationEndpoint) -> None:
    """Load the source's libraries that the target lacks. A library that the target has is never replaced.

    :raises CommandRefusedError: the target would lack a library, or has other code under the same name.
    """
    sender, receiver = source.server, target.server
    if not sender.number("number_of_libraries"):
        return
    wanted = parse_libraries(await source.connection.call(*LIST_LIBRARIES))
    present = parse_libraries(await target.connection.call(*LIST_LIBRARIES))
    for name in sorted(wanted.keys() & present.keys()):
        if wanted[name] != present[name]:
            raise CommandRefusedError(
                f"function library {name} differs between {sender.name} and {receiver.name}, so no slot was moved. "
                "Run FUNCTION LOAD REPLACE with the same code on all primaries"
            )
    await target.connection.run_pipeline(
        [("FUNCTION", "LOAD", wanted[name]) for name in wanted.keys() - present.keys()]
    )
