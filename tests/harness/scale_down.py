# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The manual's way to scale down a StatefulSet, on real servers whose pods are in the API double."""

import json
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import yaml
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology

from tests.harness.docs.code_blocks import guide
from tests.harness.erlang.clusters import run_once
from tests.harness.kubernetes.double import kube_api
from tests.harness.waiting import wait_until


def scale_down(
    staying: list[str],
    leaving: Mapping[str, Callable[[], object]],
    options: Mapping[str, Any],
    home: Path,
    verdict: str = "whole",
) -> None:
    """Follow the manual, and check what a run says at each moment.

    :param staying: the addresses of the pods that stay.
    :param leaving: for the address of each other pod, the function that stops its server.
    :param options: the topology's driver and its options, and any ``config`` beyond the manual's.
    :param verdict: the verdict while the members match the pods.
    """
    (source,) = (yaml.safe_load(one.text) for one in guide("kubernetes") if "!leaving" in one.text)
    pods = {address: f"cache-{number}" for number, address in enumerate([*staying, *leaving])}
    with kube_api() as api:
        config = {**source["config"], **options.get("config", {}), **api.auth, "namespace": api.namespace}
        params = {"topology": "cache", **options, **source, "config": config, "policy": {"confirmation_interval": 0.1}}

        def run(inspects: bool = False, **variables: Any) -> dict[str, Any]:
            given = {name.removeprefix("converge_"): value for name, value in variables.items()}
            return run_once(parse_topology({**params, **given}), inspects=inspects, memory=str(home / "scaled"))

        def assert_quiet(moment: str) -> None:
            result = run()
            assert (result["verdict"], result["changed"], result["refused"]) == (verdict, False, []), (moment, result)

        for address, name in pods.items():
            api.add_pod(name, address, labels={"app": "cache"})
        assert_quiet("before")
        named = [one for one in run(inspects=True)["members"] if one.rpartition("@")[2].partition(":")[0] in leaving]
        refused = run(converge_remove=named)
        assert (refused["changed"], "'Scale down a StatefulSet'" in refused["msg"]) == (False, True), refused

        for address in leaving:
            api.write("PATCH", "pods", None, pods[address], {"metadata": {"labels": {"leaving": "true"}}})
        scheduled = run()
        assert (scheduled["changed"], scheduled["verdict"] == "whole") == (False, False), scheduled

        def follow_status() -> bool:
            status = run(inspects=True)
            assert not any(one["gives_up"] for one in status["overrides"]), status["overrides"]
            for override in status["overrides"][:1]:
                result = run(**json.loads(override["variables"]))
                assert not result.get("failed"), result["msg"]
            return status["verdict"] == verdict and len(status["members"]) == len(staying)

        wait_until(follow_status, 180, "the printed commands to remove the members")
        assert_quiet("drained")
        for address, stop in leaving.items():
            api.terminate_pod(pods[address])
            stop()
        assert_quiet("terminating")
        assert len(run()["members"]) == len(staying)
