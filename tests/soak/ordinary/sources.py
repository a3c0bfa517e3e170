# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The sources of an ordinary soak: A records, pods in a real Kubernetes API server, or a file in the project."""

import itertools
import json
import secrets
import subprocess
from collections.abc import Mapping
from contextlib import ExitStack
from pathlib import Path
from typing import Any, Protocol

from urllib3.exceptions import HTTPError

from tests.harness.certificates import CertificateAuthority
from tests.harness.etcd import CLIENT_PORT, etcds
from tests.harness.kubernetes.double import RealCluster
from tests.harness.kubernetes.kubeconfig import write_kubeconfig
from tests.harness.waiting import wait_until
from tests.soak.network import BRIDGE_ADDRESS
from tests.soak.ordinary.resolver import QUERY, Resolver

READY, NOT_READY, TERMINATING, ABSENT = "ready", "not ready", "terminating", "absent"
KUBERNETES_PACKAGE = "kubernetes-server=1.34"
_DEFAULT_NAMESPACE = "/api/v1/namespaces/default"


class Listing(Protocol):
    """``config``: the options of the strategy that reads this source."""

    config: dict[str, Any]

    def update(self, statuses: Mapping[str, str]) -> None:
        """Set the status of each of these addresses."""


class DnsListing:
    """Lists the ready addresses, as a headless Service does."""

    def __init__(self) -> None:
        self._statuses: dict[str, str] = {}
        self.resolver = Resolver(lambda: [address for address, one in self._statuses.items() if one == READY])
        self.config: dict[str, Any] = {"query": QUERY, "types": ["A"], **self.resolver.server.config}

    def update(self, statuses: Mapping[str, str]) -> None:
        self._statuses = {**self._statuses, **statuses}  # the nameserver's thread sees all changes or none


class ProjectListing:
    """Lists the ready addresses in a file, in the user's checkout and in the schedule's copy of it.

    ``is_installed``: whether each change also reaches the schedule's copy at once.
    """

    def __init__(self, home: Path) -> None:
        self.is_installed = True
        self._statuses: dict[str, str] = {}
        self.checkout, self._installed = home / "checkout", home / "installed"
        self.config = {"argv": ["cat", "nodes.json"], "directory": str(self._installed)}

    def update(self, statuses: Mapping[str, str]) -> None:
        self._statuses.update(statuses)
        for copy in (self.checkout, self._installed) if self.is_installed else (self.checkout,):
            copy.mkdir(parents=True, exist_ok=True)
            (copy / "new").write_text(json.dumps([host for host, one in self._statuses.items() if one == READY]))
            (copy / "new").replace(copy / "nodes.json")


def with_static_list(options: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return the options of one run. The strategy ``static`` gets the nodes that the project's file has now."""
    if options["strategy"] != "static":
        return options
    config = {key: value for key, value in options["config"].items() if key != "argv"}
    config["nodes"] = json.loads(Path(config.pop("directory"), "nodes.json").read_text())
    return {**options, "config": config}


class PodListing:
    """Writes a pod for each address. The API server runs without controllers, and ends with the soak's namespaces."""

    def __init__(self, home: Path, log: Path) -> None:
        self._running = ExitStack()
        self._pods: dict[str, tuple[str, str]] = {}  # the name and the status at each address
        self._numbers = itertools.count(1)
        kubeconfig = self._start_api_server(home, log)
        self._api = RealCluster(str(kubeconfig))
        self._api.namespace = "default"
        wait_until(self._is_ready, 300, "Kubernetes' API server")
        self.config = {"kubeconfig": str(kubeconfig), "namespace": "default", "lookup": "pods", "selector": "app=soak"}

    def update(self, statuses: Mapping[str, str]) -> None:
        for address, status in statuses.items():
            name, before = self._pods.pop(address, ("", ABSENT))
            if status == before:
                pass
            elif before == ABSENT:
                name = f"app-{next(self._numbers)}"
                self._api.add_pod(name, address, labels={"app": "soak"}, ready=status == READY)
            elif before == TERMINATING:
                assert status == ABSENT, status
                self._api.write("PATCH", "pods", None, name, {"metadata": {"finalizers": None}})
            elif status == ABSENT:
                self._api.remove_pod(name)
            elif status == TERMINATING:
                self._api.terminate_pod(name)
            else:
                self._api.set_ready(name, status == READY)
            self._pods[address] = name, status

    def _start_api_server(self, home: Path, log: Path) -> Path:
        (store,) = self._running.enter_context(etcds(1))
        home.mkdir()
        authority, token = CertificateAuthority(home), secrets.token_hex()
        certificate = authority.issue(BRIDGE_ADDRESS)
        (home / "tokens.csv").write_text(f"{token},tests,tests,system:masters\n")
        write_kubeconfig(home / "kubeconfig", f"https://{BRIDGE_ADDRESS}:6443", authority.certificate, {"token": token})
        flags = {
            "etcd-servers": f"http://{store.address}:{CLIENT_PORT}",
            **dict.fromkeys(("bind-address", "advertise-address"), BRIDGE_ADDRESS),
            **dict.fromkeys(("tls-cert-file", "tls-private-key-file"), certificate),
            **dict.fromkeys(("service-account-key-file", "service-account-signing-key-file"), certificate),
            "service-account-issuer": "https://kubernetes.default.svc",
            "service-cluster-ip-range": "10.96.0.0/16",
            "token-auth-file": home / "tokens.csv",
            "authorization-mode": "RBAC",
            "disable-admission-plugins": "ServiceAccount",
        }
        with log.open("wb") as file:
            command = ["kube-apiserver", *(f"--{flag}={value}" for flag, value in flags.items())]
            self._server = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=file, stderr=file)
        return home / "kubeconfig"

    def _is_ready(self) -> bool:
        assert self._server.poll() is None, "kube-apiserver has ended; see its log"
        try:
            return all(self._api.send("GET", path, None).status == 200 for path in ("/readyz", _DEFAULT_NAMESPACE))
        except HTTPError:
            return False
