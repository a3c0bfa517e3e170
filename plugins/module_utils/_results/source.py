# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describes a topology's source in a few words, so that a reader can tell one environment from another."""

from collections.abc import Sequence

from .._io.text import truncate
from .._model.options import Source
from .._model.results import NodeResult, SourceResult

_KINDS = {"dns": "DNS", "dns_srv": "DNS", "static": "static list"}
_TELLING_OPTIONS = ("context", "namespace", "namespaces", "query", "service", "service_name", "selector", "hosts")
"""The options that select the nodes. None of them can hold a secret."""
_MAX_LENGTH = 80


def source_to_result(source: Source, nodes: Sequence[NodeResult]) -> SourceResult:
    description = " + ".join(truncate(_describe(one), _MAX_LENGTH) for one in source.parts)
    hosts = {one["name"]: one["host"] for one in nodes if one["host"]}
    pods = {one["name"]: one["pod"] for one in nodes if one["pod"]}
    return {"description": description, "hosts": hosts, "pods": pods}


def _describe(source: Source) -> str:
    kind = "Kubernetes" if source.strategy.startswith("kubernetes") else _KINDS.get(source.strategy, source.strategy)
    values = filter(None, map(source.config.get, _TELLING_OPTIONS))
    return f"{kind} {'/'.join(one if isinstance(one, str) else ','.join(map(str, one)) for one in values)}".rstrip()
