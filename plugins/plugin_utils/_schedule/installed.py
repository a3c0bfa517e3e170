# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the record of an installed schedule from its host or its ConfigMap, and encodes the ConfigMap's record."""

import json
from base64 import b64decode
from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from ...module_utils._state.identity.definitions import parse_topologies
from ...module_utils._state.identity.schedules import ScheduleRecord, parse_record
from .scheduled_cluster import describe_schedule

_ANNOTATION = "selfheal.cluster/heals"
MAX_RECORD_SIZE = 100_000
"""The most bytes that a record may add to an object of Kubernetes or AWX. Annotations are limited to 256 KiB."""
_COMPARED_FIELDS = ("nodes", "sources", "is_template", "inventories")


def read_host_record(content: str) -> ScheduleRecord | None:
    """Return the record in a host's public file, given in Base64, or None if the host has no usable record."""
    record = parse_record(b64decode(content))
    return record if record and record.is_complete else None


def read_config_map_record(config_map: Mapping[str, Any], place: str) -> ScheduleRecord | None:
    """Return the record in a schedule's ConfigMap.

    Rendered manifests have no annotation, so the ConfigMap's cluster files are read instead.
    """
    if not config_map:
        return None
    name = config_map["metadata"]["name"]
    if record := parse_record(find_annotation(config_map).encode()):
        return record
    texts = [text.encode() for text in (config_map.get("data") or {}).values()]
    written: dict[str, Any] = {}
    for text in (*texts, *map(b64decode, (config_map.get("binaryData") or {}).values())):
        with suppress(ValueError):
            written |= parse_topologies(text) or {}
    return describe_schedule(name, place, [f"the ConfigMap {name}"], written)


def find_annotation(config_map: Mapping[str, Any]) -> str:
    """Return the encoded record of a ConfigMap, or an empty string."""
    return str((config_map.get("metadata", {}).get("annotations") or {}).get(_ANNOTATION, ""))


def encode_annotation(record: ScheduleRecord) -> str:
    """Return the part of a record that a later installation compares. A large fleet's record has only names."""
    clusters = {
        name: {key: one[key] for key in _COMPARED_FIELDS if one.get(key)} for name, one in record.clusters.items()
    }
    text = json.dumps(record._replace(clusters=clusters)._asdict(), sort_keys=True)
    return text if len(text) <= MAX_RECORD_SIZE else json.dumps(record._replace(clusters={})._asdict(), sort_keys=True)
