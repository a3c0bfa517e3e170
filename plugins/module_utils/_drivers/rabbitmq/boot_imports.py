# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the members whose next start would import outdated definitions over the cluster's."""

import asyncio
from collections.abc import Collection, Iterator, Mapping

from ..._erldist.errors import BadRpc
from ..._model.errors import UnreachableError
from ..._model.names import abbreviate_names
from ..._model.readiness import StopRisk
from ..beam.members import BeamMembers
from .generated_scripts import NEXT_IMPORT
from .script_parts import build_script_call, describe_script_failure

_TIMEOUT = 15.0

type Comparison = Mapping[str, bool] | str
"""Whether each definition in a member's files equals the cluster's, or why that is unknown."""


async def read_import_risks(members: BeamMembers, running: Collection[str]) -> list[StopRisk]:
    compared = await asyncio.gather(*(_compare_files(members, name) for name in running))
    return list(find_import_risks(dict(zip(running, compared, strict=True))))


async def _compare_files(members: BeamMembers, name: str) -> Comparison:
    call = build_script_call(NEXT_IMPORT, "the comparison of the file of definitions")
    try:
        rows = await members.call_member(name, call, _TIMEOUT)
        return {key.decode(errors="replace"): is_same == "true" for key, is_same in rows}
    except BadRpc as error:
        return describe_script_failure(error)
    except UnreachableError as error:
        return error.reason
    except TypeError, ValueError, AttributeError:
        return "the reply is malformed"


def find_import_risks(compared: Mapping[str, Comparison]) -> Iterator[StopRisk]:
    """Yield a risk for each member whose files would overwrite a value that comes from no member's files.

    If another member's file has the value, a rolling restart is bringing new files to the members, one at a time.
    """
    from_files = {key for one in compared.values() if not isinstance(one, str) for key in one if one[key]}
    for name, own in compared.items():
        loses = (f"definitions:{name}",)
        if isinstance(own, str):
            yield StopRisk.of(name, f"it is unknown what {name} imports at its next start: {own}", loses=loses)
        elif differing := own.keys() - from_files:
            cause = (
                f"at its next start, {name} overwrites the cluster's {abbreviate_names(differing)} from its file of "
                "definitions. If the cluster is right, update the file on each member. If the file is right, first "
                "run rabbitmqctl import_definitions with it"
            )
            yield StopRisk.of(name, cause, is_lasting=True, loses=loses)
