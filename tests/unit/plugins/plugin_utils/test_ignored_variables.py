# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests the warnings about variables that the role ``schedule`` does not use."""

from contextlib import nullcontext

import pytest
import yaml
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.source_options import PluginError
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.ignored_variables import (
    check_login,
    find_ignored_variables,
)

from tests.harness.paths import ROOT

DEFAULTS = yaml.safe_load((ROOT / "roles/schedule/defaults/main.yml").read_text())


def ignored(backend, **options):
    variables = DEFAULTS | {f"schedule_{name}": value for name, value in {"backend": backend, **options}.items()}
    return {name: why for name, why in find_ignored_variables(variables, DEFAULTS, variables.get).items() if why}


@pytest.mark.parametrize(
    ("backend", "option", "cause"),
    [
        ("kubernetes", "replicas", "did you mean schedule_kubernetes_replicas?"),
        ("kubernetes", "k8s_image", "did you mean schedule_kubernetes_image?"),
        ("systemd", "replicas", "named schedule_kubernetes_replicas, and it applies only to the backend kubernetes"),
        ("systemd", "user", "did you mean schedule_systemd_user?"),
        ("cron", "cron_interval", "did you mean schedule_interval?"),
        ("cron", "intervall", "did you mean schedule_interval?"),
        ("cron", "every", "has no such option"),
    ],
)
def test_unknown_option_is_reported(backend, option, cause):
    assert cause in ignored(backend, **{option: 2})[f"schedule_{option}"]


@pytest.mark.parametrize(
    ("option", "ignoring", "correction"),
    [
        ("kubernetes_replicas", {"backend": "systemd"}, {"backend": "kubernetes"}),
        ("systemd_user", {"backend": "cron"}, {"backend": "systemd"}),
        ("cron_mailto", {"backend": "systemd"}, {"state": "absent"}),
        ("awx_token", {"backend": "cron"}, {"backend": "awx"}),
        ("memory_path", {"backend": "cron"}, {"backend": "awx"}),
        ("memory_claim", {"backend": "awx"}, {"backend": "kubernetes"}),
        ("files", {"backend": "awx"}, {"backend": "kubernetes"}),
        ("ansible_playbook", {"backend": "kubernetes"}, {"backend": "cron"}),
        ("loop_duration", {"backend": "systemd", "loop": "false"}, {"loop": "true"}),
        ("kubernetes_failed_jobs", {"backend": "kubernetes", "loop": True}, {"loop": False}),
        ("kubernetes_host", {"backend": "kubernetes", "kubernetes_output": "out"}, {"kubernetes_output": None}),
        ("kubernetes_context", {"backend": "awx"}, {"awx_state_namespace": "ops"}),
        ("inventories", {"backend": "awx", "awx_inventories": ["a.cluster.yml"]}, {"awx_inventories": []}),
        ("awx_rolling_become", {"backend": "awx"}, {"awx_operations": ["rolling"]}),
    ],
)
def test_option_is_reported_only_where_it_has_no_effect(option, ignoring, correction):
    given = {**ignoring, option: "a-value"}
    assert list(ignored(**given)) == [f"schedule_{option}"]
    assert ignored(**given | correction) == {}


def test_default_from_the_command_line_is_not_reported():
    assert ignored("cron", kubernetes_replicas="1", systemd_start="true") == {}


@pytest.mark.parametrize(
    ("group", "options", "fails"),
    [
        ("kubernetes.core.k8s", {"backend": "kubernetes"}, True),
        ("kubernetes.core.k8s", {"backend": "awx", "awx_state_namespace": "ops"}, True),
        ("kubernetes.core.k8s", {"backend": "kubernetes", "kubernetes_context": "prod"}, False),
        ("kubernetes.core.k8s", {"backend": "kubernetes", "kubernetes_output": "manifests"}, False),
        ("kubernetes.core.k8s", {"backend": "cron"}, False),
        ("selfheal.cluster.cluster", {"backend": "kubernetes"}, False),
    ],
)
def test_module_defaults_that_would_select_the_kubernetes_cluster_are_refused(group, options, fails):
    variables = {f"schedule_{name}": value for name, value in options.items()}
    check_login([{f"group/{group}": {"namespace": "prod"}}], variables.get)
    with pytest.raises(PluginError, match="schedule_kubernetes_context") if fails else nullcontext():
        check_login([{f"group/{group}": {"context": "prod"}}], variables.get)
