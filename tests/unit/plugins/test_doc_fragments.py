# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each option is documented with its declared type, default and choices, and its prose states no other default."""

import json
import re
from collections.abc import Iterator, Mapping
from typing import Any

import pytest
import yaml
from ansible_collections.selfheal.cluster.plugins.doc_fragments import discovery, membership
from ansible_collections.selfheal.cluster.plugins.doc_fragments._reference import describe_options
from ansible_collections.selfheal.cluster.plugins.module_utils._config.argument_spec import TOPOLOGY_SPEC
from ansible_collections.selfheal.cluster.plugins.module_utils._config.policy_options import parse_policy
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers import registry as drivers
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd.ports import CLIENT_PORT, PEER_PORT
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.options import DEFAULT_PORT
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies import registry as strategies


def _flatten(options: Mapping[str, Any], nested: str, prefix: str = "") -> Iterator[tuple[str, Any]]:
    for name, option in options.items():
        yield prefix + name, option
        yield from _flatten(option.get(nested, {}), nested, f"{prefix}{name}.")


def _documented(fragment: str) -> dict[str, Any]:
    return dict(_flatten(json.loads(fragment)["options"], "suboptions"))


USUAL = _documented(discovery.ModuleDocFragment.USUAL_CONFIG) | _documented(membership.ModuleDocFragment.TOPOLOGY)
PAGES = {
    "membership": USUAL,
    "nodes_info": _documented(discovery.ModuleDocFragment.CONFIG),
    **{page: _documented(describe_options(membership.TOPOLOGY_TEXTS, page)) for page in (*drivers.NAMES, "policy")},
}
WRITTEN = yaml.safe_load(discovery.CONFIG_TEXTS) | yaml.safe_load(membership.TOPOLOGY_TEXTS)
"""The descriptions without their generated sentences."""


def _sentences(path: str) -> list[str]:
    written = [WRITTEN[path]] if isinstance(WRITTEN[path], str) else WRITTEN[path]
    paragraphs = [text for one in written for text in (one.values() if isinstance(one, dict) else [one])]
    return [sentence for paragraph in paragraphs for sentence in re.split(r"(?<=\.) (?=[A-Z])", paragraph)]


def test_each_option_and_each_sentence_is_on_a_page() -> None:
    declared = {path for path, _spec in _flatten(TOPOLOGY_SPEC, "options") if not path.startswith("extra_sources.")}
    assert set(WRITTEN) == declared
    for path in WRITTEN:
        shown = [" ".join(page[path]["description"]) for page in PAGES.values() if path in page]
        assert all(shown), path
        assert [one for one in _sentences(path) if one not in " ".join(shown)] == []


def test_membership_describes_exactly_the_options_of_erlang_with_dns_or_kubernetes() -> None:
    sources = [name for name in strategies.NAMES if re.search("dns|kubernetes", name)]
    config = {key for name in sources for key in strategies.get_declared_options(name).names}
    assert set(USUAL["config"]["suboptions"]) == config
    assert set(USUAL["driver_config"]["suboptions"]) == drivers.get_declared_options("erlang").names
    assert {"prune", "handover_for", "drain"} - set(USUAL["policy"]["suboptions"]) == {"drain"}


@pytest.mark.parametrize(
    ("path", "expected"),
    [
        ("config.lookup", {"default": "endpoint_slices", "choices": ["endpoint_slices", "endpoints", "pods"]}),
        ("config.types", {"type": "list", "elements": "str", "default": ["A", "AAAA"]}),
        ("config.tcp", {"type": "bool", "default": False}),
        ("config.timeout", {"type": "str", "default": "5s"}),
        ("config.host", {"default": None}),
        ("driver_config.timeout", {"default": "5s"}),
        ("driver_config.tls.validate_certs", {"default": True}),
        ("policy.on_unreachable", {"default": "warn", "choices": ["warn", "fail"]}),
    ],
)
def test_keys_come_from_the_declaration(path: str, expected: dict[str, Any]) -> None:
    assert {key: USUAL[path].get(key) for key in expected} == expected


@pytest.mark.parametrize(
    ("page", "path", "sentence"),
    [
        ("nodes_info", "config", "V(erlang_hosts) takes C(allow_empty), C(epmd_port), C(hosts_file) and C(timeout)."),
        ("nodes_info", "config.include_not_ready", "With V(rancher), it is V(true) if it is not set."),
        ("membership", "config.query", "For V(dns) and V(dns_srv). Required. The fully qualified name"),
        ("membership", "config.nameservers", "For DNS. "),
        ("membership", "config.namespace", "It is required with V(kubernetes_dns_srv)."),
        ("membership", "policy.absent_for", "The range is V(0s) to V(7d)."),
        ("policy", "policy.silent_is_dead", "For V(rabbitmq). "),
    ],
)
def test_sentences_come_from_the_declaration(page: str, path: str, sentence: str) -> None:
    assert sentence in " ".join(PAGES[page][path]["description"])


def test_page_of_a_driver_has_its_own_paragraph_and_default() -> None:
    expected = {"type": "str", "default": "10s", "description": ["The timeout for each command."]}
    assert PAGES["exec"]["driver_config.timeout"] == expected


def test_prose_names_no_declared_default() -> None:
    """Describe a default that a run computes with "If it is not set", and add its values to the next test."""
    pattern = r"(?i)\bdefault (is|with)|defaults to|by default"
    assert [path for path in WRITTEN if re.search(pattern, " ".join(_sentences(path)))] == []
    with_default = {path for page in PAGES.values() for path, option in page.items() if "default" in option}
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
