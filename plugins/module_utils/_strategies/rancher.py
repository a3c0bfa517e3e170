# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Strategy ``rancher``: the nodes are the containers of the Rancher service in which this process runs.

They are read from Rancher's metadata service.

https://rancher.com/docs/rancher/v1.6/en/rancher-services/metadata-service/
"""

import contextlib
import http.client
import json
import re
from collections.abc import Mapping, Sequence
from typing import Any
from urllib.parse import urlsplit

from .._io.http import HttpChannel, read_body
from .._model.addresses import parse_ip, why_address_is_unusable
from .._model.endpoints import parse_port
from .._model.errors import DiscoveryError, OptionError
from .._model.limits import is_too_long
from .._model.names import build_node_name
from .._model.nodes import NODE_STATES, NOT_READY, OTHER_ADDRESSES, READY, TERMINATING, Discovery, Node

_PATH = "/latest/self/service"
_MAX_BYTES = 32 * 1024 * 1024
_REDIRECTED = "; redirects are not followed, because the metadata service identifies the caller by its address"
_HINTS_BY_STATUS = {
    **dict.fromkeys((301, 302, 303, 307, 308), _REDIRECTED),
    404: "; the request must come from a container in Rancher's managed network",
}


def discover(config: Mapping[str, Any], attempt: int) -> Discovery:
    """Query the metadata service.

    :param attempt: ignored, because there is only one metadata service.
    :raises OptionError: ``host`` is not a URL of a metadata service.
    :raises DiscoveryError: the metadata service is unreachable, or its response is invalid.
    """
    _check_host(config["host"])
    url = config["host"].rstrip("/") + _PATH
    try:
        return parse_service(config["node_basename"], _decode_json(_fetch_body(url, config["timeout"])))
    except DiscoveryError as error:
        raise DiscoveryError(f"{url}: {error}") from None


def _check_host(host: str) -> None:
    try:
        parts = urlsplit(host)
        is_url = parts.scheme == "http" and bool(parts.hostname) and parts.port != 0
    except ValueError:
        is_url = False
    if "@" in host:
        raise OptionError("config.host", "contains a user name, which the metadata service does not support; remove it")
    if not is_url or not re.fullmatch(r"[!-~]+", host) or "?" in host or "#" in host:
        raise OptionError("config.host", f"{host!r} is not a URL such as 'http://rancher-metadata'")


def _decode_json(body: bytes) -> Any:
    try:
        return json.loads(body)
    except ValueError, RecursionError:
        raise DiscoveryError(
            f"the response is not JSON ({len(body)} bytes); check that config.host is Rancher's metadata service"
        ) from None


def _fetch_body(url: str, timeout: float) -> bytes:
    """Send a GET request, and return the body of the response or raise DiscoveryError.

    Proxies and redirects are not used, because the service identifies the calling container by its source IP address.
    """
    try:
        with contextlib.closing(HttpChannel()) as channel:
            return channel.run(timeout, lambda: _request(channel, url, timeout))
    except TimeoutError:
        raise DiscoveryError(f"no complete response within {timeout:g} s (config.timeout)") from None
    except http.client.IncompleteRead:
        raise DiscoveryError("the response is truncated") from None
    except http.client.HTTPException as error:
        raise DiscoveryError(f"the response is not valid HTTP ({type(error).__name__})") from None
    except UnicodeError:
        raise DiscoveryError("invalid host name; check config.host") from None
    except OSError as error:
        raise DiscoveryError(f"{error.strerror or error}; check config.host") from None


def _request(channel: HttpChannel, url: str, timeout: float) -> bytes:
    parts = urlsplit(url)
    client = http.client.HTTPConnection(str(parts.hostname), parts.port or 80, timeout=timeout)
    channel.connect(client)
    client.request("GET", parts.path, headers={"Accept": "application/json"})
    with client.getresponse() as response:
        if response.status != 200:
            raise DiscoveryError(f"answered {response.status}{_HINTS_BY_STATUS.get(response.status, '')}")
        body = read_body(response, _MAX_BYTES)
    if len(body) > _MAX_BYTES:
        raise DiscoveryError(f"the response is larger than {_MAX_BYTES >> 20} MiB")
    return body


_STOPPED = "stopped"
_STOPPING = "stopping"
_RUNNING = ("running", "updating-running")
# A container without a health check has the health state null.
_HEALTHY = (None, "healthy", "updating-healthy")
_ATTRIBUTES = ("name", "uuid", "host_uuid", "state", "health_state")


def parse_service(basename: str | None, service: Any) -> Discovery:
    """Build a discovery with one node for each container of a Rancher service that is not stopped.

    :param service: the decoded response to ``self/service``.
    :raises DiscoveryError: the response is not a service, or all of its containers are stopped.
    """
    nodes: list[Node] = []
    problems: list[str] = []
    for container in _active_containers(service):
        try:
            nodes.append(_node_from_container(basename, container))
        except _UnusableContainer as problem:
            problems.append(str(problem))
    nodes, shared = _deduplicate_nodes(nodes)
    problems += shared
    if not problems:
        return Discovery.complete(nodes)
    return Discovery.partial(nodes, problems) if nodes else Discovery.failed(problems)


def _deduplicate_nodes(nodes: Sequence[Node]) -> tuple[list[Node], list[str]]:
    """Keep one node per name. The order of preference is: ready, not ready, terminating.

    :returns: the nodes, and a message for each name that is used by several containers, not counting terminating ones.
    """
    by_name: dict[str, list[Node]] = {}
    for node in nodes:
        by_name.setdefault(node.name, []).append(node)
    shared = []
    for name, same_name in by_name.items():
        same_name.sort(key=lambda node: NODE_STATES.index(node.state))
        not_terminating = sum(node.state != TERMINATING for node in same_name)
        if not_terminating > 1:
            shared.append(
                f"{not_terminating} containers have the same address and node name {name!r}, so they would count as "
                "one node"
            )
    return [same_name[0] for same_name in by_name.values()], shared


class _UnusableContainer(Exception):
    """A container cannot be turned into a node. The message gives the reason."""


def _active_containers(service: Any) -> list[Mapping[str, Any]]:
    containers = [container for container in _service_containers(service) if container["state"] != _STOPPED]
    if not containers:
        raise DiscoveryError("the response lists only stopped containers, although the calling container is running")
    return containers


def _service_containers(service: Any) -> list[Mapping[str, Any]]:
    containers = service.get("containers") if isinstance(service, dict) else None
    if not containers:
        # The caller is a container of the service, so a valid list is never empty.
        raise DiscoveryError("the response does not describe a Rancher service with containers")
    if not isinstance(containers, list) or not all(_is_container(container) for container in containers):
        raise DiscoveryError("the response has malformed containers (expected name, state and ips)")
    return containers


def _is_container(value: Any) -> bool:
    if not isinstance(value, dict) or not isinstance(value.get("state"), str):
        return False
    ips = value.get("ips")
    if ips is not None and not (isinstance(ips, list) and all(isinstance(ip, str) for ip in ips)):
        return False
    if is_too_long(*(ips or ()), *map(value.get, _ATTRIBUTES)):
        return False
    return all(value.get(key) is None or isinstance(value[key], str) for key in _ATTRIBUTES)


def _node_from_container(basename: str | None, container: Mapping[str, Any]) -> Node:
    """Convert a container to a node; raise _UnusableContainer if it has no usable address."""
    subject = f"container {str(container.get('name') or container.get('uuid'))[:80]!r} ({container['state'][:80]})"
    ips = container.get("ips")
    if not ips:
        raise _UnusableContainer(f"{subject} has no address")
    try:
        ip = parse_ip(ips[0])
    except ValueError:
        raise _UnusableContainer(f"{subject}: {ips[0][:80]!r} is not an address") from None
    address = str(ip)
    problem = why_address_is_unusable(ip)
    if problem:
        raise _UnusableContainer(f"{subject}: {address}: {problem}")
    name = build_node_name("Rancher", basename, address)
    attributes = {f"container_{key}" if key == "name" else key: container.get(key) for key in _ATTRIBUTES}
    if ips[1:]:
        attributes[OTHER_ADDRESSES] = ips[1:]
    port = _single_published_port(container.get("ports"))
    return Node(name, address, _node_state(container), attributes, port, port is not None)


def _single_published_port(published: Any) -> int | None:
    """Return the container's port if it publishes exactly one TCP port, as in ``0.0.0.0:8080:80/tcp``."""
    entries = published if isinstance(published, list) else ()
    ports = {str(one).rpartition(":")[2].partition("/")[0] for one in entries if not str(one).endswith("/udp")}
    return parse_port(ports.pop()) if len(ports) == 1 else None


def _node_state(container: Mapping[str, Any]) -> str:
    state = container["state"]
    if state == _STOPPING:
        return TERMINATING
    return READY if state in _RUNNING and container.get("health_state") in _HEALTHY else NOT_READY
