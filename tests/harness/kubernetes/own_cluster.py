# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a command against a temporary control plane: etcd, kube-apiserver and kube-controller-manager.

    python -m tests.harness.kubernetes.own_cluster COMMAND [ARGUMENT...]        # with TEST_KUBECONFIG

The programs must be on PATH. There is no kubelet: tests write the pods' status, and no container runs.
"""

import os
import secrets
import signal
import subprocess
import sys
import urllib.request
from collections.abc import Generator, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.harness.certificates import CertificateAuthority
from tests.harness.etcd import CLIENT_PORT, etcds
from tests.harness.kubernetes.kubeconfig import write_kubeconfig
from tests.harness.loopback import loopback_addresses
from tests.harness.processes import killing, start_server
from tests.harness.starting import starting
from tests.harness.waiting import wait_until

_CONTROLLERS = "*,-pod-garbage-collector-controller,-endpoints-controller"
"""All controllers except the two that would change the tests' objects.

Every 20 s, the pod garbage collector marks terminating pods that have no node as Failed. When the endpoints controller
starts, it deletes all Endpoints that have no Service.
"""


@contextmanager
def own_cluster(address: str = "", port: int = 6443, controller_options: Sequence[str] = ()) -> Generator[Path]:
    """Start the control plane, and yield the path of its administrator's kubeconfig."""
    if not address:
        (address,) = loopback_addresses(1)
    with ExitStack() as stack:
        (store,) = stack.enter_context(etcds(1))
        home = Path(stack.enter_context(TemporaryDirectory(prefix="kubernetes-")))
        authority = CertificateAuthority(home)
        own, accounts, token = authority.issue(address), authority.issue("accounts"), secrets.token_hex()
        tokens, kubeconfig = home / "tokens.csv", home / "kubeconfig"
        tokens.touch(mode=0o600)
        tokens.write_text(f"{token},tests,tests,system:masters\n")
        write_kubeconfig(kubeconfig, f"https://{address}:{port}", authority.certificate, {"token": token})
        # fmt: off
        api_server = stack.enter_context(running(home, [
            "kube-apiserver", f"--etcd-servers=http://{store.address}:{CLIENT_PORT}",
            f"--bind-address={address}", f"--advertise-address={address}", f"--secure-port={port}",
            f"--tls-cert-file={own}", f"--tls-private-key-file={own}", f"--token-auth-file={tokens}",
            "--authorization-mode=RBAC", "--service-cluster-ip-range=10.96.0.0/16",
            "--service-account-issuer=https://kubernetes.default.svc",
            f"--service-account-key-file={accounts}", f"--service-account-signing-key-file={accounts}",
        ]))
        # fmt: on
        ready = urllib.request.Request(f"https://{address}:{port}/readyz", headers={"Authorization": f"Bearer {token}"})

        def is_ready() -> bool:
            if api_server.poll() is not None:
                raise AssertionError((home / "kube-apiserver.log").read_text()[-3000:])
            try:
                with urllib.request.urlopen(ready, timeout=5, context=authority.trusting()) as answer:
                    return bool(answer.status == 200)
            except OSError:
                return False

        with starting("kube-apiserver"):
            wait_until(is_ready, 300, "Kubernetes' API server")
        # fmt: off
        stack.enter_context(running(home, [
            "kube-controller-manager", f"--kubeconfig={kubeconfig}", "--leader-elect=false", "--secure-port=0",
            f"--service-account-private-key-file={accounts}", f"--root-ca-file={authority.certificate}",
            f"--controllers={_CONTROLLERS}", *controller_options,
        ]))
        # fmt: on
        yield kubeconfig


def running(home: Path, command: Sequence[str]) -> AbstractContextManager[subprocess.Popen[bytes]]:
    """Run a program for the duration of the context, with its output in a log file in ``home``."""
    return killing(start_server(command, home / f"{command[0]}.log", cwd=home))


if __name__ == "__main__":
    with own_cluster() as made:
        # The command gets Ctrl-C too. subprocess.run would kill it before it has cleaned up and written its report.
        signal.signal(signal.SIGINT, lambda *_signal: None)
        sys.exit(subprocess.run(sys.argv[1:], env={**os.environ, "TEST_KUBECONFIG": str(made)}, check=False).returncode)
