# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parsing list pages. tests/system covers responses of a real API server."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.resources import (
    RESOURCES,
    list_resource_version,
    parse_list_page,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import DiscoveryError


def test_kubernetes_list_response_gives_items_and_continue_token_or_is_rejected_if_malformed() -> None:
    payload = {"kind": "PodList", "metadata": {"continue": "x"}, "items": [1]}
    assert parse_list_page(payload, RESOURCES["pods"]) == ([1], "x")
    assert parse_list_page({**payload, "metadata": {}}, RESOURCES["pods"]) == ([1], "")
    for wrong in ("x", None, {}, {**payload, "items": {}}, {**payload, "kind": {"a": 1}}):
        with pytest.raises(DiscoveryError):
            parse_list_page(wrong, RESOURCES["pods"])


def test_resource_version_is_read_from_a_list_page_or_the_page_is_rejected() -> None:
    payload = {"kind": "PodList", "metadata": {"resourceVersion": "7", "continue": "x"}, "items": []}
    assert list_resource_version(payload, RESOURCES["pods"]) == "7"
    for wrong in (None, {**payload, "kind": "NodeList"}, {**payload, "metadata": {}}, {**payload, "metadata": None}):
        with pytest.raises(DiscoveryError):
            list_resource_version(wrong, RESOURCES["pods"])
