# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each option is documented with its declared type, default and choices, and its prose states no other default."""

import re
from collections.abc import Iterator, Mapping
from typing import Any

import pytest
import yaml
from ansible_collections.selfheal.cluster.plugins.doc_fragments import discovery, membership
from ansible_collections.selfheal.cluster.plugins.module_utils._config.argument_spec import TOPOLOGY_SPEC
from ansible_collections.selfheal.cluster.plugins.module_utils._config.policy_options import parse_policy
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd.ports import CLIENT_PORT, PEER_PORT
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.options import DEFAULT_PORT


def _flatten(options: Mapping[str, Any], nested: str, prefix: str = "") -> Iterator[tuple[str, Any]]:
    for name, option in options.items():
        yield prefix + name, option
        yield from _flatten(option.get(nested, {}), nested, f"{prefix}{name}.")


CONFIG, OTHERS = (
    dict(_flatten(yaml.safe_load(fragment)["options"], "suboptions"))
    for fragment in (discovery.ModuleDocFragment.CONFIG, membership.ModuleDocFragment.TOPOLOGY)
)
DOCUMENTED = CONFIG | OTHERS
WRITTEN = yaml.safe_load(discovery._CONFIG) | yaml.safe_load(membership._TOPOLOGY)
"""The descriptions without their generated sentences."""


def _sentences(path: str) -> list[str]:
    paragraphs = [WRITTEN[path]] if isinstance(WRITTEN[path], str) else WRITTEN[path]
    return [sentence for paragraph in paragraphs for sentence in re.split(r"(?<=\.) (?=[A-Z])", paragraph)]


def test_each_option_is_described_once() -> None:
    declared = {path for path, _spec in _flatten(TOPOLOGY_SPEC, "options") if ".config." not in path}
    assert sorted([*CONFIG, *OTHERS]) == sorted(declared) == sorted(WRITTEN)


@pytest.mark.parametrize(
    ("path", "expected"),
    [
        ("config.lookup", {"default": "endpoint_slices", "choices": ["endpoint_slices", "endpoints", "pods"]}),
        ("config.types", {"type": "list", "elements": "str", "default": ["A", "AAAA"]}),
        ("config.tcp", {"type": "bool", "default": False}),
        ("config.timeout", {"type": "str", "default": "5s"}),
        ("config.host", {"default": None}),
        ("driver_config.backup_timeout", {"default": "10m"}),
        ("driver_config.tls.validate_certs", {"default": True}),
        ("policy.on_unreachable", {"default": "warn", "choices": ["warn", "fail"]}),
    ],
)
def test_keys_come_from_the_declaration(path: str, expected: dict[str, Any]) -> None:
    assert {key: DOCUMENTED[path].get(key) for key in expected} == expected


@pytest.mark.parametrize(
    ("path", "sentence"),
    [
        ("config", "V(erlang_hosts) takes C(allow_empty), C(epmd_port), C(hosts_file) and C(timeout)."),
        ("config.query", "For V(dns) and V(dns_srv). Required. The fully qualified name"),
        ("config.namespace", "It is required with V(kubernetes_dns_srv)."),
        ("config.include_not_ready", "With V(rancher), it is V(true) if it is not set."),
        ("driver_config.timeout", "With V(exec) and V(external), it is V(10s) if it is not set."),
        ("policy.absent_for", "The range is V(0s) to V(7d)."),
    ],
)
def test_sentences_come_from_the_declaration(path: str, sentence: str) -> None:
    assert sentence in " ".join(DOCUMENTED[path]["description"])


def test_prose_names_no_declared_default() -> None:
    """Describe a default that a run computes with "If it is not set", and add its values to the next test."""
    pattern = r"(?i)\bdefault (is|with)|defaults to|by default"
    assert [path for path in WRITTEN if re.search(pattern, " ".join(_sentences(path)))] == []
    with_default = [path for path, option in DOCUMENTED.items() if "default" in option]
    assert [path for path in with_default if "is not set" in " ".join(_sentences(path))] == []


def test_computed_defaults_in_the_prose_are_those_of_the_code() -> None:
    def config(strategy: str, driver: str = "etcd", **given: Any) -> Mapping[str, Any]:
        params = {"strategy": strategy, "config": given, "driver": driver}
        return parse_topology(params, uses_driver=False).source.config

    computed = {
        "config.include_not_ready": [
            "kubernetes",
            config("kubernetes", lookup="pods")["include_not_ready"],
            bool(config("kubernetes")["include_not_ready"]),
        ],
        "config.mode": [config("kubernetes")["mode"]],
        "config.verbatim": [
            config("static", "exec", nodes=["a"])["verbatim"],
            "exec",
            bool(config("static", nodes=["a"])["verbatim"]),
        ],
        "driver_config.client_port": [CLIENT_PORT],
        "driver_config.peer_port": [PEER_PORT],
        "driver_config.port": [DEFAULT_PORT],
        "policy.absent_for": [
            f"{parse_policy({}, {}, keeps_table=True).absent_for / 60:g}m",
            f"{parse_policy({}, {}, is_generated=True).absent_for_live / 60:g}m",
            f"{parse_policy({}, {}).absent_for_live:g}s",
        ],
    }
    stated = {
        path: values
        for path in WRITTEN
        if (values := re.findall(r"V\((.*?)\)", " ".join(one for one in _sentences(path) if "is not set" in one)))
    }
    assert stated == {path: [str(value).lower() for value in values] for path, values in computed.items()}
