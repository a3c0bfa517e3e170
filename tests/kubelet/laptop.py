# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The shell of the tutorial's reader, and queries that check the pods without using the collection."""

import json
import os
import re
import subprocess
import time

from tests.harness.ansible.bundle import with_bundle
from tests.harness.ansible.command import Ansible
from tests.kubelet.machine import LIMIT

APPLICATION, LOOP = "app=chat", "app.kubernetes.io/instance=selfheal"
API_TIMEOUT = {"SELFHEAL_CLUSTER_API_TIMEOUT": "40"}

_PRELUDE = """
pip() { :; }; podman() { :; }; kind() { :; }
[ ! -e .exported ] || . ./.exported
trap 'export -p >.exported' EXIT
"""
"""The libraries and the images are already installed. Variables last from one command to the next."""
_ROLLOUT = re.compile(r"(kubectl .*)rollout status (\S+)")
_LONGER_ROLLOUT = rf"""\1patch \2 -p '{{"spec": {{"progressDeadlineSeconds": {LIMIT}}}}}' >/dev/null; \g<0>"""
_START = time.monotonic()


def progress(text):
    minutes, seconds = divmod(int(time.monotonic() - _START), 60)
    print(f"\n[{minutes:02}:{seconds:02}] {text}", flush=True)


def wait_for(what, condition):
    """Return the first true result of ``condition``. The polls are rare, because each one slows the guest down."""
    progress(f"Waiting for {what}")
    deadline = time.monotonic() + LIMIT
    while not (result := condition()):
        assert time.monotonic() < deadline, f"waited {LIMIT} s for {what}"
        time.sleep(5)
    return result


def node_name(pod):
    return f"chat@{pod['status']['podIP']}"


def is_ready(pod):
    return any(one["ready"] for one in pod["status"].get("containerStatuses", ()))


class Laptop:
    def __init__(self, home, kubeconfig):
        self.home = home
        variables = {"KUBECONFIG": str(kubeconfig), "RESULTS_FILE": os.devnull, **API_TIMEOUT, **with_bundle()}
        self._options = {"cwd": home, "env": Ansible(home, **variables).environment, "text": True}

    def run(self, script):
        """Run shell commands that must succeed. Show their output as it comes, and return it."""
        progress("$ " + script.strip().replace("\n", "\n        $ "))
        script = _PRELUDE + _ROLLOUT.sub(_LONGER_ROLLOUT, script)
        # The PID namespace ends every child of the shell with the shell.
        command = ["timeout", "--foreground", "--signal=KILL", str(LIMIT), "unshare", "--pid", "--kill-child"]
        pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        output = ""
        with subprocess.Popen([*command, "--mount-proc", "bash", "-ec", script], **pipes, **self._options) as shell:
            for line in shell.stdout:
                print(line, end="", flush=True)
                output += line
        assert shell.returncode == 0, f"the commands failed, or took more than {LIMIT} s:\n{output[-2000:]}"
        return output

    def kubectl(self, *arguments, check=True):
        command = ["kubectl", "--namespace=chat", *arguments]
        done = subprocess.run(command, input="", capture_output=True, timeout=LIMIT, check=False, **self._options)
        assert done.returncode == 0 or not check, done.stderr
        return done.stdout

    def pods(self, selector):
        listed = json.loads(self.kubectl("get", "pods", "--selector", selector, "--output=json"))
        return {pod["metadata"]["name"]: pod for pod in listed["items"]}

    def ready_pods(self, selector, count):
        """Wait until there are exactly ``count`` such pods, all of them ready, and return them."""

        def found():
            pods = self.pods(selector)
            return len(pods) == count and all(map(is_ready, pods.values())) and pods

        return wait_for(f"{count} ready pods with {selector}", found)

    def evaluate(self, pod, expression, check=True):
        """Evaluate an expression on a pod's Erlang node, and return the printed value."""
        script = 'echo "$0." | erl_call -R -name "chat@$POD_IP" -e'
        answer = self.kubectl("exec", pod, "--", "sh", "-c", script, expression, check=check).strip()
        assert answer.startswith("{ok, ") or not check, answer
        return answer.removeprefix("{ok, ").removesuffix("}")

    def links(self, pod):
        """Return the ID of the connection to each visible peer. A link that was lost and made again has a new ID."""
        query = "[{N, I} || {N, #{connection_id := I}} <- erlang:nodes(visible, #{connection_id => true})]"
        return dict(re.findall(r"'(.+?)', (\d+)", self.evaluate(pod, query)))

    def mesh(self, count):
        """Wait until the application has ``count`` pods, linked to each other and to no other node. Return them."""
        pods = self.ready_pods(APPLICATION, count)
        nodes = set(map(node_name, pods.values()))
        wait_for("a full mesh", lambda: all({*self.links(name), node_name(pods[name])} == nodes for name in pods))
        return pods
