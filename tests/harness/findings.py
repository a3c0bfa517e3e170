# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Assertions on findings that do not depend on their wording, which only messages.txt has."""

from collections.abc import Generator, Mapping
from contextlib import contextmanager
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import UnreachableError


@contextmanager
def raises_finding[E: UnreachableError](
    kind: type[E], template: str, evidence: str = "", **facts: object
) -> Generator[pytest.ExceptionInfo[E]]:
    """Expect an error whose finding has this template, these facts and, if it is given, this evidence."""
    with pytest.raises(kind) as caught:
        yield caught
    found = caught.value.finding
    assert (found.template, {key: found.facts.get(key) for key in facts}) == (template, facts), found
    assert not evidence or found.evidence == (evidence,), found


def why_unreachable(result: Mapping[str, Any], node: str) -> dict[str, Any]:
    """Return the entry of ``findings`` that explains why the run could not query a node."""
    (found,) = (one for one in result["findings"] if node in one["nodes"] and not (one["action"] or one["observer"]))
    return dict(found)


def templates_in(result: Mapping[str, Any]) -> set[str]:
    return {one["template"] for one in result["findings"]}
