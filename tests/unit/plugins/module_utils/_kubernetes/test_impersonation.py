# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Impersonation headers from a kubeconfig user. The expected headers are the ones that kubectl 1.32 sends."""

from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.kubeconfig import impersonation_headers
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.kubeconfig_files import (
    MalformedKubeconfigError,
)


def test_user_without_impersonation_gets_no_headers() -> None:
    assert impersonation_headers({"token": "x"}, "user 'u'") == ()


def test_each_impersonation_value_gets_its_own_header() -> None:
    user = {
        "as": "Jane",
        "as-uid": "7",
        "as-groups": ["g1", "g 2, and 3"],
        "as-user-extra": {"Scope s": ["a", "b"], "acme.com/project": ["x"], "50%": ["y"]},
    }
    assert impersonation_headers(user, "user 'u'") == (
        ("Impersonate-User", "Jane"),
        ("Impersonate-Uid", "7"),
        ("Impersonate-Group", "g1"),
        ("Impersonate-Group", "g 2, and 3"),
        ("Impersonate-Extra-scope%20s", "a"),
        ("Impersonate-Extra-scope%20s", "b"),
        ("Impersonate-Extra-acme.com%2Fproject", "x"),
        ("Impersonate-Extra-50%25", "y"),
    )


@pytest.mark.parametrize(
    ("user", "problem"),
    [
        ({"as-groups": ["g"]}, "user 'u' has as-uid, as-groups or as-user-extra, which require 'as'"),
        ({"as-uid": "7"}, "require 'as'"),
        ({"as-user-extra": {"a": ["b"]}}, "require 'as'"),
        ({"as": 7}, "'as' of user 'u' is not a string"),
        ({"as": "a", "as-groups": "g"}, "'as-groups' of user 'u' must be a list of strings"),
        ({"as": "a", "as-groups": [7]}, "'as-groups' of user 'u' must be a list of strings"),
        ({"as": "a", "as-user-extra": {"a": "b"}}, "'as-user-extra' of user 'u' must be a list of strings"),
        ({"as": "a", "as-user-extra": {"": ["b"]}}, "'as-user-extra' of user 'u' is not a mapping"),
        ({"as": "a", "as-user-extra": ["b"]}, "'as-user-extra' of user 'u' is not a mapping"),
        ({"as": "a\r\nX-Other: 1"}, "invalid in an HTTP header"),
        ({"as": "a", "as-groups": ["gr\u00fcn"]}, "invalid in an HTTP header"),
        ({"as": "a "}, "invalid in an HTTP header"),
    ],
)
def test_invalid_impersonation_settings_are_rejected(user: dict[str, Any], problem: str) -> None:
    with pytest.raises(MalformedKubeconfigError, match="^(user|'as|an 'as)") as raised:
        impersonation_headers(user, "user 'u'")
    assert problem in str(raised.value)
