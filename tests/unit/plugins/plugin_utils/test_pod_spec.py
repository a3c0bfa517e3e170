# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for merging the user's fields into a schedule's pod spec, and for its grace period."""

import pytest
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.source_options import PluginError
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.kubernetes_objects import grace_period
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.pod_spec import (
    merge_pod_spec,
    rename_references,
    sidecar_warnings,
)

MAIN = {
    "name": "converge",
    "image": "ours",
    "command": ["sh", "-c"],
    "env": [{"name": "HOME", "value": "/home"}, {"name": "A", "value": "1"}],
    "readinessProbe": {"exec": {"command": ["true"]}, "periodSeconds": 10},
    "livenessProbe": {"exec": {"command": ["true"]}},
    "volumeMounts": [{"name": "tmp", "mountPath": "/home"}],
}
POD = {"containers": [MAIN], "volumes": [{"name": "tmp", "emptyDir": {"sizeLimit": "1Mi"}}]}


@pytest.mark.parametrize(("kinds", "secret"), [(["ConfigMap", "Secret"], "heal.trial"), (["ConfigMap"], "heal")])
def test_trial_refers_to_its_own_copies_of_the_schedules_objects(kinds: list[str], secret: str) -> None:
    def pod(config_map: str, secret: str) -> dict[str, object]:
        variables = [{"name": "heal", "valueFrom": {"secretKeyRef": {"name": secret, "key": "heal"}}}]
        sources = [{"configMap": {"name": config_map}}, {"secret": {"name": secret}}, {"secret": {"name": "other"}}]
        return {
            "serviceAccountName": "heal",
            "containers": [{"env": variables, "envFrom": [{"configMapRef": {"name": config_map}}]}],
            "volumes": [{"projected": {"sources": sources}}, {"name": "heal", "secret": {"secretName": secret}}],
        }

    assert rename_references(pod("heal", "heal"), kinds, "heal", "heal.trial") == pod("heal.trial", secret)


def test_containers_and_their_lists_are_merged_by_key() -> None:
    mount, sidecar = {"name": "tmp", "mountPath": "/other"}, {"name": "proxy", "image": "theirs"}
    variables = [{"name": "A", "valueFrom": {"fieldRef": {}}}, {"name": "B", "value": "2"}]
    given = {
        "name": "converge",
        "imagePullPolicy": "Always",
        "command": ["own"],
        "env": variables,
        "readinessProbe": {"httpGet": {"port": 9464}},
        "livenessProbe": None,
        "volumeMounts": [mount],
    }
    assert merge_pod_spec(POD, {"containers": [sidecar, given]})["containers"] == [
        {
            "name": "converge",
            "image": "ours",
            "imagePullPolicy": "Always",
            "command": ["own"],
            "env": [MAIN["env"][0], *variables],
            "readinessProbe": {"httpGet": {"port": 9464}, "periodSeconds": 10},
            "volumeMounts": [*MAIN["volumeMounts"], mount],
        },
        sidecar,
    ]


@pytest.mark.parametrize(
    ("source", "merged"),
    [
        ({"emptyDir": {"medium": "Memory"}}, {"emptyDir": {"medium": "Memory", "sizeLimit": "1Mi"}}),
        ({"ephemeral": {}}, {"ephemeral": {}}),
    ],
)
def test_volume_keeps_one_source(source, merged) -> None:
    assert merge_pod_spec(POD, {"volumes": [{"name": "tmp", **source}]})["volumes"] == [{"name": "tmp", **merged}]


@pytest.mark.parametrize(
    ("containers", "problem"),
    [
        ([{"name": "selfheal", "imagePullPolicy": "Always"}], "'selfheal' has no image.*use the name 'converge'"),
        ([{"imagePullPolicy": "Always"}], "containers: must be a list of dictionaries that each have the key 'name'"),
        ([{"name": "converge", "env": {"A": "1"}}], r"containers\[converge\].env: must be a list"),
        ([{"name": "converge", "startupProbe": {"periodSeconds": 30}}], r"startupProbe: needs one of exec, "),
    ],
)
def test_fields_that_cannot_be_merged_are_refused(containers, problem) -> None:
    with pytest.raises(PluginError, match=problem):
        merge_pod_spec(POD, {"containers": containers})


@pytest.mark.parametrize(
    ("policy", "field", "count"),
    [("Never", "containers", 1), ("Never", "initContainers", 0), ("Always", "containers", 0)],
)
def test_only_a_plain_sidecar_of_a_job_gets_a_warning(policy, field, count) -> None:
    pod = merge_pod_spec({**POD, "restartPolicy": policy}, {field: [{"name": "proxy", "image": "theirs"}]})
    assert ["while 'proxy' runs" in warning for warning in sidecar_warnings(pod)] == [True] * count


def test_trial_gets_none_of_the_probes_that_are_meant_for_the_loop() -> None:
    main, sidecar = {"name": "converge", "image": "ours"}, {**MAIN, "name": "proxy"}
    probes = {"readinessProbe": {"periodSeconds": 30}, "livenessProbe": {"httpGet": {"port": "metrics"}}}
    given = {"containers": [{"name": "converge", **probes}, sidecar]}
    assert merge_pod_spec({"containers": [main]}, given, is_trial=True) == {"containers": [main, sidecar]}


@pytest.mark.parametrize(
    ("options", "seconds"),
    [
        ({}, 55),
        ({"driver_config": {"timeout": "1m"}}, 220),
        ({"driver_config": {"timeout": "{{ slow }}"}}, 55),
        ({"driver": "external", "driver_config": {"change_timeout": 600}}, 660),
        ({"driver": "rabbitmq"}, 345),
        ({"driver": "{{ any }}"}, 345),
    ],
)
def test_grace_period_covers_the_longest_step(options, seconds) -> None:
    assert grace_period({"app.cluster.yml": {"quick": {}, "other": options}}) == seconds


@pytest.mark.parametrize(("field", "kind"), [("tolerations", "list"), ("affinity", "dictionary")])
def test_text_in_place_of_a_structure_is_refused(field, kind):
    with pytest.raises(PluginError, match=f"{field}: must be a {kind}"):
        merge_pod_spec({"tolerations": [], "affinity": {}}, {field: "- key: dedicated\n"})


@pytest.mark.parametrize(
    ("fields", "is_secret"),
    [
        ({"env": [{"name": "PGPASSWORD", "value": "hunter2"}]}, True),
        ({"env": [{"name": "DATABASE", "value": "host=db password=hunter2"}]}, True),
        ({"command": ["proxy"], "args": ["--token", "hunter2"]}, True),
        ({"env": [{"name": "PGPASSWORD", "valueFrom": {"secretKeyRef": {"name": "db", "key": "password"}}}]}, False),
        ({"env": [{"name": "VAULT_TOKEN", "value": "/run/token"}, {"name": "USE_TOKEN", "value": "true"}]}, False),
        ({"env": [{"name": "COOKIE_FILE", "value": "cookie"}], "args": ["--token=$(TOKEN)"]}, False),
    ],
)
def test_secret_of_a_container_stays_out_of_the_manifest(fields, is_secret):
    given = {"initContainers": [{"name": "proxy", "image": "proxy", **fields}]}
    own = {"containers": [{"name": "converge", "image": "selfheal"}]}
    if is_secret:
        with pytest.raises(PluginError, match="of 'proxy' has a secret") as error:
            merge_pod_spec(own, given)
        assert "hunter2" not in str(error.value)
    else:
        assert merge_pod_spec(own, given) == own | given
