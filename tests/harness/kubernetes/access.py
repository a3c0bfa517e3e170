# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Accesses an API server by list, watch or port-forward, and returns any error message."""

import asyncio
import errno
import os
import socket
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_source
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes import auth
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.pods import Pod
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.port_forward import ApiServer, PortForward
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError, PortForwardError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.registry import discover

from tests.harness.kubernetes.double import KubeDouble
from tests.harness.kubernetes.watching import WAIT_TIMEOUT, watching
from tests.harness.waiting import wait_until

SECRET = "never-to-be-seen"
_PORT = 9100


def clear_environment(monkeypatch: pytest.MonkeyPatch, home: Path) -> None:
    """Remove all kubeconfig, service account and proxy settings from the environment."""
    for variable in [name for name in os.environ if name.startswith(("K8S_AUTH_", "KUBE"))]:
        monkeypatch.delenv(variable)
    monkeypatch.setenv("HOME", str(home))
    monkeypatch.setattr(auth, "SERVICE_ACCOUNT", str(home / "serviceaccount"))
    for variable in ("HTTPS_PROXY", "HTTP_PROXY", "ALL_PROXY", "NO_PROXY"):
        monkeypatch.delenv(variable, raising=False)
        monkeypatch.delenv(variable.lower(), raising=False)


def discover_pods(**config: Any) -> Discovery:
    return discover(parse_source(_params(config)))


def namespaces(discovery: Discovery) -> set[str]:
    assert discovery.status == "complete", discovery.reasons
    return {node.attributes["namespace"] for node in discovery.nodes}


def option_error(**config: Any) -> str:
    """Run a discovery that must raise OptionError, and return the message."""
    with pytest.raises(OptionError) as raised:
        discover_pods(**config)
    assert SECRET not in str(raised.value)
    assert raised.value.__cause__ is None
    return str(raised.value)


def failure_reason(**config: Any) -> str:
    """Run a discovery that must fail, and return the reason."""
    reason = by_list(**config)
    assert reason
    return reason


def by_list(**config: Any) -> str:
    """Run a discovery, and return its error message or an empty string."""
    found = discover_pods(**config)
    assert found.status in ("complete", "failed")
    return _assert_no_secret(found.reasons[0] if found.reasons else "")


def by_watch(**config: Any) -> str:
    with watching(_params(config)) as record:
        wait_until(lambda: bool(record.changes or record.lines or record.error), WAIT_TIMEOUT, "a watch or an error")
        return _assert_no_secret(str(record.error) if record.error else "".join(record.lines[:1]))


def by_port_forward(**config: Any) -> str:
    """Open a port-forward to pod ``prod/chat-0``, and return its error message or an empty string."""
    source = parse_source(_params(config))

    async def forward() -> None:
        deadline = asyncio.get_running_loop().time() + WAIT_TIMEOUT
        server = await ApiServer.open(source.config, deadline)
        opened = await PortForward.open(server, Pod("prod", "chat-0"), _PORT, deadline)
        opened.socket.close()
        await opened.task

    try:
        asyncio.run(forward())
    except PortForwardError as error:
        return _assert_no_secret(str(error))
    return ""


type AccessMethod = Callable[..., str]
ACCESS_METHODS: tuple[AccessMethod, ...] = (by_list, by_watch, by_port_forward)


def refuse_connection(_port: int) -> socket.socket:
    raise ConnectionRefusedError(errno.ECONNREFUSED, "Connection refused")


def with_pods(api: KubeDouble) -> KubeDouble:
    for namespace in ("prod", "default", "team"):
        api.add_pod("chat-0", "10.1.0.1", namespace=namespace)
    api.forward("chat-0", refuse_connection, namespace="prod")
    return api


def edit_kubeconfig(path: str, kind: str, **entry: Any) -> str:
    """Set keys of the only cluster or the only user in a kubeconfig file, and return its path."""
    content = yaml.safe_load(Path(path).read_text())
    content[f"{kind}s"][0][kind].update({key.replace("_", "-"): value for key, value in entry.items()})
    Path(path).write_text(yaml.safe_dump(content))
    return path


def _params(config: dict[str, Any]) -> dict[str, Any]:
    return {"topology": "t", "strategy": "kubernetes", "config": {"node_basename": "chat", "lookup": "pods", **config}}


def _assert_no_secret(text: str) -> str:
    assert SECRET not in text
    return text
