# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a manifest's container as a local process, with the environment that a kubelet would give it.

    with container(template["spec"], objects, api, "ops", tmp_path) as running:
        running.until(condition, 120, "a mesh")   # it must keep running
    running.ends(120)                         # its output, once it has ended by itself
        running.stop(60)                          # as when the pod is deleted; its output

The process gets its own read-only root file system, made of this machine's programs, this checkout and this Python
environment. Volumes, user, groups, privileges, environment and working directory follow the manifest, with the file
owners and modes that a kubelet sets. It uses the host network, so that it can reach the API double. Requires root.
"""

import base64
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Generator, Iterable, Mapping, Sequence
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Any

from tests.harness.ansible.background import descendants_of, is_alive
from tests.harness.ansible.forked import FAST_START
from tests.harness.kubernetes.double import KubeDouble
from tests.harness.paths import COLLECTIONS, ROOT
from tests.harness.waiting import scaled, wait_until

SERVICE_ACCOUNT = "/run/secrets/kubernetes.io/serviceaccount"
_IMAGE = (
    "/bin",
    "/etc",
    "/lib",
    "/lib64",
    "/opt",
    "/sbin",
    "/usr",
    "/var/lib",
    "/dev",
    "/proc",
    sys.prefix,
    os.path.realpath(sys.prefix),
    sys.base_prefix,
    str(ROOT),
)
_BASE_ENVIRONMENT = {
    "PATH": f"{Path(sys.executable).parent}:/usr/bin:/bin",
    "ANSIBLE_COLLECTIONS_PATH": str(COLLECTIONS),
    "LC_ALL": "C.UTF-8",
    **FAST_START,
}


class Container:
    """A running container. ``process`` is its main process, to which a kubelet would send signals."""

    def __init__(
        self,
        process: subprocess.Popen[str],
        output: Path,
        main: Mapping[str, Any],
        wrap: Callable[[list[str]], list[str]],
    ) -> None:
        self.process = process
        self._main = main
        self._wrap = wrap
        self._output = output
        self._seen: set[int] = set()

    @property
    def output(self) -> str:
        return self._output.read_text()

    def execute(self, *command: str) -> subprocess.CompletedProcess[str]:
        """Run a command in the container, as ``kubectl exec`` does."""
        enter = ["nsenter", "--target", str(self.process.pid), "--mount", "--root", *self._wrap(list(command))]
        streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        return subprocess.run(enter, **streams, text=True, check=False, timeout=120)

    def probe(self, kind: str) -> str | None:
        """Run the manifest's ``readiness`` or ``liveness`` probe. Return its output if it fails, or else None."""
        started = Path(f"/proc/{self.process.pid}/root/tmp/selfheal-health")
        self.until(started.exists, 60, "the container to start")  # instead of the probe's initial delay
        done = self.execute(*(expand(word, {}) for word in self._main[f"{kind}Probe"]["exec"]["command"]))
        return done.stdout if done.returncode else None

    def update_volume(self, volume: str, name: str, content: str) -> None:
        """Change one file of a volume as a kubelet does: in a copy of the directory, which then replaces it."""
        directory = self._output.parent / volume
        old, new = (directory / "..data").resolve(), directory / f"..{time.time_ns()}"
        subprocess.run(["cp", "--archive", old, new], check=True)
        (new / name).write_text(content)
        (directory / "..data_tmp").symlink_to(new.name)
        (directory / "..data_tmp").rename(directory / "..data")
        shutil.rmtree(old)

    def until(self, condition: Callable[[], bool], timeout: float, what: str) -> None:
        """Wait for a condition. Fail with the container's output if it exits first or the wait times out."""
        try:
            wait_until(lambda: condition() or self.process.poll() is not None, timeout, what)
        except AssertionError as error:
            raise AssertionError(f"{error}: {self.output}") from None
        assert self.process.poll() is None, self.output

    def ends(self, timeout: float) -> str:
        """Wait for the container to exit successfully, and return its output."""
        self._wait(scaled(timeout))
        assert self.process.returncode == 0, self.output
        return self.output

    def stop(self, timeout: float) -> str:
        """Send SIGTERM, wait until all the container's processes have ended, and return its output."""
        self._seen.update(descendants_of(self.process.pid))
        self.process.terminate()
        self._wait(timeout)
        wait_until(lambda: not any(map(is_alive, self._seen)), timeout, "the container's processes to end", exact=True)
        return self.output

    def kill(self) -> None:
        self._seen.update(descendants_of(self.process.pid))
        for pid in [self.process.pid, *self._seen]:
            if is_alive(pid):
                os.kill(pid, signal.SIGKILL)
        self.process.wait()

    def _wait(self, timeout: float) -> None:
        try:
            self.process.wait(timeout)
        except subprocess.TimeoutExpired:
            raise AssertionError(f"the container has not ended in {timeout} s: {self.output}") from None


@contextmanager
def container(
    pod: Mapping[str, Any],
    objects: Mapping[tuple[str, str], Mapping[str, Any]],
    api: KubeDouble,
    namespace: str,
    directory: Path,
    metadata: Mapping[str, str] | None = None,
) -> Generator[Container]:
    """Start the pod's container, and kill it when the context ends.

    :param pod: the pod spec, which must have exactly one container.
    :param objects: the ConfigMaps and Secrets that it mounts, by kind and name.
    :param metadata: the pod's name and UID, for variables that refer to them.
    """
    (main,) = pod["containers"]
    mounts = {mount["name"]: mount["mountPath"] for mount in main["volumeMounts"]}
    group = pod["securityContext"]["fsGroup"]
    image = _image()
    # A checkout in /tmp would be hidden by a volume there.
    late = [place for place in image if any(place.startswith(f"{path}/") for path in mounts.values())]
    script = [_ROOT_FILE_SYSTEM.format(root=shlex.quote(str(directory / "root")))]
    script.append(_bound(place for place in image if place not in late))
    for volume in pod["volumes"]:
        script.append(_volume(volume, mounts[volume["name"]], objects, group, directory))
    script.append(_bound(late))
    if pod["automountServiceAccountToken"]:
        assert api.token
        account = {"token": api.token, "ca.crt": api.ca_cert.read_text(), "namespace": namespace}
        script.append(
            _files(
                SERVICE_ACCOUNT,
                {key: (text.encode(), 0o400) for key, text in account.items()},
                group,
                directory / "account",
            )
        )
    script.append(_START)
    output = directory / "output"
    host, port = api.url.removeprefix("https://").split(":")
    environment = {**_BASE_ENVIRONMENT, "KUBERNETES_SERVICE_HOST": host, "KUBERNETES_SERVICE_PORT": port}
    for variable in main["env"]:
        if "valueFrom" in variable:
            field = variable["valueFrom"]["fieldRef"]["fieldPath"].removeprefix("metadata.")
            environment[variable["name"]] = {"namespace": namespace, **(metadata or {})}.get(field, field)
        else:
            environment[variable["name"]] = expand(variable["value"], environment)
    wrap = partial(_container_command, pod, main, environment)
    command = wrap([expand(word, environment) for word in main["command"]])
    with output.open("w") as file:
        process = subprocess.Popen(
            ["unshare", "--mount", "sh", "-ec", "\n".join(script), "sh", *command],
            env={},
            stdin=subprocess.DEVNULL,
            stdout=file,
            stderr=subprocess.STDOUT,
            text=True,
            start_new_session=True,
        )
    running = Container(process, output, main, wrap)
    try:
        yield running
    finally:
        running.kill()


_ROOT_FILE_SYSTEM = """
PATH=/usr/sbin:/usr/bin:/sbin:/bin
root={root}
mkdir -p "$root"
mount -t tmpfs -o mode=755 root "$root"
mkdir -p "$root/run" "$root/tmp" "$root/var"
ln -s /run "$root/var/run"
"""
_BOUND = """
for place in {places}; do
    if [ -L "$place" ]; then
        mkdir -p "$root${{place%/*}}"
        ln -s "$(readlink "$place")" "$root$place"
    elif [ -d "$place" ]; then
        mkdir -p "$root$place"
        mount --rbind "$place" "$root$place"
    fi
done
"""
_START = """
mount -o remount,ro "$root"
exec chroot "$root" "$@"
"""


def _image() -> list[str]:
    """Return the host paths that form the image, omitting paths under another path unless that path is a symlink."""
    places = [place for place in dict.fromkeys(_IMAGE) if os.path.exists(place)]
    return [
        place
        for place in places
        if not any(place != other and not os.path.islink(other) and place.startswith(other + "/") for other in places)
    ]


def _bound(places: Iterable[str]) -> str:
    return _BOUND.format(places=" ".join(map(shlex.quote, places)))


def _volume(
    volume: Mapping[str, Any],
    path: str,
    objects: Mapping[tuple[str, str], Mapping[str, Any]],
    group: int,
    directory: Path,
) -> str:
    if "emptyDir" in volume:
        return f'mkdir -p "$root{path}"; mount -t tmpfs -o mode=2777,gid={group} volume "$root{path}"'
    files = {}
    for source in volume["projected"]["sources"] if "projected" in volume else [volume]:
        given = source.get("configMap") or source["secret"]
        if "configMap" in source:
            found = objects["ConfigMap", given["name"]]
            texts, encoded = found.get("data", {}), found.get("binaryData", {})
        elif given.get("optional") and ("Secret", given["name"]) not in objects:
            continue
        else:
            texts, encoded = {}, objects["Secret", given.get("secretName") or given["name"]]["data"]
        data = {key: text.encode() for key, text in texts.items()}
        data |= {key: base64.b64decode(value) for key, value in encoded.items()}
        for item in given.get("items") or [{"key": key, "path": key} for key in data]:
            files[item["path"]] = (
                data[item["key"]],
                item.get("mode", volume.get("projected", given).get("defaultMode", 0o644)),
            )
    return _files(path, files, group, directory / volume["name"])


def _files(path: str, files: Mapping[str, tuple[bytes, int]], group: int, directory: Path) -> str:
    """Write volume files like a kubelet (root-owned, group-readable, behind symlinks); return the mount command."""
    now = directory / "..now"
    now.mkdir(parents=True)
    (directory / "..data").symlink_to("..now")
    for name, (content, mode) in files.items():
        (now / name).parent.mkdir(parents=True, exist_ok=True)
        (now / name).write_bytes(content)
        os.chown(now / name, 0, group)
        (now / name).chmod(mode | 0o440)
    for entry in now.iterdir():
        (directory / entry.name).symlink_to(f"..data/{entry.name}")
    directory.chmod(0o777)
    now.chmod(0o755)
    return f'mkdir -p "$root{path}"; mount --bind {shlex.quote(str(directory))} "$root{path}"'


def expand(text: str, variables: Mapping[str, str]) -> str:
    """Replace ``$(NAME)`` by the variable's value and ``$$`` by ``$``, as a kubelet does."""
    return re.sub(r"\$(?:\$|\(([^)]*)\))", lambda found: variables.get(found[1], found[0]) if found[1] else "$", text)


def _container_command(
    pod: Mapping[str, Any], main: Mapping[str, Any], environment: Mapping[str, str], command: Sequence[str]
) -> list[str]:
    """Build the command line that applies the manifest's security context and environment."""
    context, own = pod["securityContext"], main["securityContext"]
    assert own["readOnlyRootFilesystem"] is True
    assert own["allowPrivilegeEscalation"] is False
    assert own["capabilities"] == {"drop": ["ALL"]}, json.dumps(own)
    return [
        *["setpriv", "--reuid", str(context["runAsUser"]), "--regid", str(context["runAsGroup"])],
        *["--groups", str(context["fsGroup"]), "--no-new-privs"],
        *["--bounding-set=-all", "--inh-caps=-all", "--ambient-caps=-all"],
        *["env", "-i", "-C", main["workingDir"]],
        *[f"{name}={value}" for name, value in environment.items()],
        *command,
    ]
