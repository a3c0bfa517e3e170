# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
import json
import re
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_source, parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import DiscoveryError, OptionError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import (
    COMPLETE,
    FAILED,
    PARTIAL,
    Discovery,
    Node,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.rancher import parse_service
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.registry import discover
from hypothesis import given
from hypothesis import strategies as st

from tests.harness.messages import mentions


def container(number: int = 1, **fields: Any) -> dict[str, Any]:
    """Build a container as Rancher 1.6 reports it, without the fields that discovery ignores."""
    ip = f"10.42.0.{number}"
    return {
        "name": f"chat-app-{number}",
        "uuid": f"c{number}",
        "host_uuid": "h1",
        "ips": [ip],
        "primary_ip": ip,
        "state": "running",
        "health_state": None,
        **fields,
    }


def read(*containers: Any, basename: str | None = "app") -> Discovery:
    return parse_service(basename, {"name": "app", "stack_name": "chat", "containers": list(containers)})


def test_each_container_is_a_node_at_its_first_address() -> None:
    found = read(container(1), container(2, ips=["10.42.0.2", "192.168.0.2"], health_state="healthy"))
    assert found == Discovery.complete(
        [
            Node(
                f"app@10.42.0.{number}",
                f"10.42.0.{number}",
                attributes={
                    "container_name": f"chat-app-{number}",
                    "uuid": f"c{number}",
                    "host_uuid": "h1",
                    "state": "running",
                    "health_state": health,
                    **more,
                },
            )
            for number, health, more in ((1, None, {}), (2, "healthy", {"other_addresses": ["192.168.0.2"]}))
        ]
    )


def test_containers_that_share_an_address_make_the_discovery_partial() -> None:
    """Containers on the host network share an address."""
    found = read(container(1), container(2, ips=["10.42.0.1"]), container(3, ips=["10.42.0.1"], state="stopping"))
    assert (found.status, found.names) == (PARTIAL, {"app@10.42.0.1"})
    (message,) = found.reasons
    assert mentions(message, "2 containers", "'app@10.42.0.1'")


@pytest.mark.parametrize("first_is_new", [True, False])
def test_stopping_container_does_not_hide_a_new_container_with_its_address(first_is_new: bool) -> None:
    old, new = container(1, state="stopping"), container(2, ips=["10.42.0.1"])
    found = read(*((new, old) if first_is_new else (old, new)))
    assert found.status == COMPLETE
    assert [(node.state, node.attributes["uuid"]) for node in found.nodes] == [("ready", "c2")]


def test_address_is_converted_to_canonical_form() -> None:
    assert read(container(1, ips=["FD00:0:0:0:0:0:0:7"])).names == {"app@fd00::7"}


def test_container_is_named_by_its_address_if_node_basename_is_not_set() -> None:
    assert read(container(1), basename=None).names == {"10.42.0.1"}


@pytest.mark.parametrize(
    ("state", "health", "expected"),
    [
        ("running", None, "ready"),
        ("running", "healthy", "ready"),
        ("updating-running", "updating-healthy", "ready"),
        ("running", "initializing", "not_ready"),
        ("running", "unhealthy", "not_ready"),
        ("starting", None, "not_ready"),
        ("restarting", "healthy", "not_ready"),
        ("a-state-of-tomorrow", "healthy", "not_ready"),
        ("stopping", "healthy", "terminating"),
    ],
)
def test_container_state_determines_the_node_state(state: str, health: str | None, expected: str) -> None:
    found = read(container(1, state=state, health_state=health))
    assert (found.status, [node.state for node in found.nodes]) == (COMPLETE, [expected])


def test_stopped_container_is_skipped() -> None:
    found = read(container(1), container(2, state="stopped"), container(3, state="stopped", ips=None))
    assert (found.status, found.names) == (COMPLETE, {"app@10.42.0.1"})


@pytest.mark.parametrize(
    ("ips", "problem"),
    [
        (None, "has no address"),
        ([], "has no address"),
        ([""], "'' is not an address"),
        (["{{ 7 * 7 }}"], "'{{ 7 * 7 }}' is not an address"),
        (["0.0.0.0"], "0.0.0.0: it is not a unicast address"),
        (["224.0.0.1"], "224.0.0.1: it is not a unicast address"),
        (["255.255.255.255"], "255.255.255.255: it is not a unicast address"),
        (["fe80::1"], "fe80::1: a link-local address"),
        (["fe80::1%e@b"], "'fe80::1%e@b' is not an address"),
    ],
)
def test_container_without_usable_address_makes_the_discovery_partial(ips: list[str] | None, problem: str) -> None:
    found = read(container(1), container(2, ips=ips))
    assert (found.status, found.names) == (PARTIAL, {"app@10.42.0.1"})
    assert len(found.reasons) == 1
    assert found.reasons[0].startswith("container 'chat-app-2' (running)")
    assert problem in found.reasons[0]
    alone = read(container(2, ips=ips))
    assert (alone.status, alone.nodes) == (FAILED, ())


@pytest.mark.parametrize(
    "service",
    [
        None,
        [],
        "app",
        {},
        {"type": "error", "code": 404, "message": "Not found"},
        {"containers": None},
        {"containers": []},
        {"containers": {}},
        {"containers": "chat-app-1"},
        {"containers": {"chat-app-1": container(1)}},
        # Version 2015-07-25 of the metadata service lists only names.
        {"containers": ["chat-app-1"]},
        # The calling container is running, so this cannot be valid.
        {"containers": [container(1, state="stopped"), container(2, state="stopped")]},
        {"containers": [container(1), None]},
        {"containers": [container(1, state=None)]},
        {"containers": [container(1, state=["running"])]},
        {"containers": [container(1, ips="10.42.0.1")]},
        {"containers": [container(1, ips=[1])]},
        {"containers": [container(1, ips=[None])]},
        {"containers": [container(1, health_state=True)]},
        {"containers": [container(1, name={"a": 1})]},
    ],
)
def test_malformed_rancher_response_is_an_error(service: Any) -> None:
    with pytest.raises(DiscoveryError, match="^the response"):
        parse_service("app", service)


_JSON = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats() | st.text(max_size=5),
    lambda inner: (
        st.lists(inner, max_size=3)
        | st.dictionaries(st.sampled_from(["containers", "state", "ips", "name", "health_state"]), inner, max_size=5)
    ),
    max_leaves=20,
)


@given(_JSON)
def test_arbitrary_rancher_response_gives_nodes_or_a_discovery_error(service: Any) -> None:
    try:
        found = parse_service("app", service)
    except DiscoveryError:
        return
    assert found.nodes or found.reasons
    json.dumps([dict(node.attributes) for node in found.nodes])


@pytest.mark.parametrize(
    "host",
    [
        "rancher-metadata",
        "https://rancher-metadata",
        "ftp://rancher-metadata",
        "http://",
        "http:///path",
        "http://[::1",
        "http://a:99999",
        "http://a:x",
        "http://a:0",
        "http://a b",
        "http://a/?x",
        "http://a/#x",
        "http://ä",
    ],
)
def test_host_that_is_not_an_http_url_is_rejected(host: str) -> None:
    source = parse_source({"topology": "chat", "strategy": "rancher", "config": {"host": host}})
    with pytest.raises(OptionError, match=re.escape(f"config.host: {host!r} is not a URL")):
        discover(source)


def test_a_password_in_the_url_is_refused_and_not_shown() -> None:
    source = parse_source({"strategy": "rancher", "config": {"host": "http://me:secret@rancher-metadata"}})
    with pytest.raises(OptionError) as caught:
        discover(source)
    assert "secret" not in str(caught.value)


def test_not_ready_containers_are_included_by_default() -> None:
    def policy(**config: Any) -> bool:
        params = {"strategy": "rancher", "config": {"node_basename": "app", **config}}
        return parse_topology(params).policy.include_not_ready

    assert (policy(), policy(include_not_ready=False)) == (True, False)
