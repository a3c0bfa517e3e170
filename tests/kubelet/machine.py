# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts a Kubernetes cluster whose only node is an emulated machine. The control plane runs outside that machine."""

import json
import shutil
import subprocess
import time
from contextlib import ExitStack, contextmanager
from pathlib import Path

from tests.harness.certificates import CertificateAuthority
from tests.harness.isolation import assert_isolated
from tests.harness.kubernetes.own_cluster import own_cluster, running
from tests.harness.waiting import wait_until
from tests.kubelet.images import CURRENT

LIMIT = 1200
"""How many seconds any one step may take."""

_API = "10.96.0.1"
"""The address of the Service ``kubernetes``. The API server listens there, so that pods need no kube-proxy."""
_GATEWAY, _NODE, _PODS = "192.0.2.1", "192.0.2.2", "10.244.0.0/24"
_NETWORK = f"""
link set lo up
tuntap add guest mode tap
link set guest up
address add {_GATEWAY}/24 dev guest
address add {_API}/32 dev lo
route add {_PODS} via {_NODE}
"""
_BRIDGE = {"type": "bridge", "isDefaultGateway": True, "ipam": {"type": "host-local", "subnet": _PODS}}
_KERNEL_OPTIONS = (
    "root=/dev/nvme0n1 rw rootwait console=ttyS0 quiet panic=-1 mitigations=off tsc=reliable no_timer_check nowatchdog",
    "highres=off preempt=none psi=0 init_on_alloc=0 audit=0 apparmor=0",
    "norandmaps",  # with fixed addresses, qemu reuses the code that it translated for another process
    f"PATH=/usr/sbin:/usr/bin NODE={_NODE} GATEWAY={_GATEWAY} init=/bin/sh --",
    '-c "mount -t devtmpfs dev /dev; modprobe -a virtio_pci virtio_blk; mount /dev/vda /mnt; . /mnt/init.sh"',
)


def _write_settings(home, kubectl):
    """Write the guest's second disk, which has its start script and its configuration."""
    settings = shutil.copytree(Path(__file__).with_name("guest"), home / "settings")
    (settings / "kubeconfig").write_bytes(subprocess.check_output([*kubectl, "config", "view", "--flatten"]))
    (settings / "pods.conflist").write_text(json.dumps({"cniVersion": "1.0.0", "name": "pods", "plugins": [_BRIDGE]}))
    # The kubelet's own RSA key would make each port forward slow.
    CertificateAuthority(home).issue(_NODE).rename(settings / "kubelet.pem")
    subprocess.check_output(["mke2fs", "-q", "-t", "ext4", "-d", settings, home / "settings.disk", "4M"])


@contextmanager
def cluster_with_kubelet(home):
    """Yield the administrator's kubeconfig once the node is ready. The guest's console is logged in ``home``."""
    assert_isolated()
    subprocess.run(["ip", "-batch", "-"], input=_NETWORK, text=True, check=True)
    with ExitStack() as stack:
        # A starved kubelet must not count as a lost node.
        kubeconfig = stack.enter_context(own_cluster(_API, 443, [f"--node-monitor-grace-period={LIMIT}s"]))
        login = f"--kubeconfig={kubeconfig}"
        stack.enter_context(running(home, ["kube-scheduler", login, "--leader-elect=false", "--secure-port=0"]))
        _write_settings(home, ["kubectl", login])
        # fmt: off
        qemu = stack.enter_context(running(home, [
            "qemu-system-x86_64", "-accel", "tcg", "-cpu", "Nehalem", "-m", "3G", "-nodefaults", "-no-reboot",
            "-display", "none", "-serial", "stdio", "-kernel", CURRENT / "kernel", "-append", " ".join(_KERNEL_OPTIONS),
            "-drive", f"file={CURRENT / 'disk'},format=raw,snapshot=on,if=none,id=root",
            "-device", "nvme,drive=root,serial=root", "-drive", "file=settings.disk,format=raw,if=virtio",
            "-netdev", "tap,id=net,ifname=guest,script=no,downscript=no", "-device", "virtio-net,netdev=net,romfile=",
        ]))
        # fmt: on

        def is_ready():
            time.sleep(3)
            assert qemu.poll() is None, (home / "qemu-system-x86_64.log").read_text(errors="replace")[-5000:]
            wait = ["kubectl", login, "wait", f"node/{_NODE}", "--for=condition=Ready"]
            return subprocess.run(wait, capture_output=True, check=False).returncode == 0

        wait_until(is_ready, LIMIT, f"the node, whose log is in {home}")
        yield kubeconfig
