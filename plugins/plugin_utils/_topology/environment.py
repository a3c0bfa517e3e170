# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides which part of the keyword ``environment`` applies to a topology's work on the controller."""

import os
import re
from collections.abc import Generator, Iterator, Mapping
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError
from ansible.template import Templar

from ...module_utils._config.sources import written_sources
from ...module_utils._model.aliases import nested_strings
from ...module_utils._model.errors import add_topology_prefix
from .._inventory.source_options import TopologyError
from .caller import Caller, Kind

_HOMES = ("HOME", "ANSIBLE_HOME")
_OF_STATE = ("SELFHEAL_CLUSTER_MEMORY",)
_OF_KUBERNETES = ("KUBECONFIG", "K8S_AUTH_", "KUBERNETES_SERVICE_")
_OF_PROGRAMS = (
    *_OF_KUBERNETES,
    *("ARM_", "AWS_", "AZURE_", "CLOUDSDK_", "CONSUL_", "DOCKER_", "ETCDCTL_", "GCP_", "HCLOUD_", "NOMAD_", "OS_CLOUD"),
    *("OS_AUTH_", "PATRONI", "SERF_"),
)
"""The variables with which common clients choose their server or account."""
_MAX_SCRIPT_BYTES = 1 << 20
_IS_EVALUATING = ContextVar("is_evaluating_environment", default=False)


def environment_for_controller(caller: Caller, is_on_controller: bool) -> tuple[dict[str, str], dict[str, str]]:
    """Return the variables that apply, and those that are meant for the servers.

    :param is_on_controller: whether Ansible would run the task on the controller, or on the topology's host.
    """
    if _IS_EVALUATING.get():  # the keyword may call our lookup
        return {}, {}
    task, templar = caller.task, caller.templar
    whole = _evaluate(task.environment if task else caller.variables.get("environment"), templar)
    if is_on_controller:
        return whole, {}
    if caller.kind is Kind.ROLE:
        own = dict(whole.items() - _evaluate(task.get_play().environment, templar).items())
    else:  # a lookup cannot tell its task's environment from its play's
        own = _evaluate((task.get_ds() or {}).get("environment"), templar) if task else {}
    return own, {name: value for name, value in whole.items() if name not in own}


def keeping_state_directory(values: Mapping[str, str], is_local: bool) -> dict[str, str]:
    """Return the variables so that they do not move the default state directory, which may hold a pause."""
    if values.keys().isdisjoint(_HOMES):
        return dict(values)
    if is_local:
        return {**values, "ANSIBLE_HOME": os.path.expanduser(os.environ.get("ANSIBLE_HOME") or "~/.ansible")}
    return {name: value for name, value in values.items() if name not in _HOMES}


def refuse_other_cluster(topology: str, unused: Mapping[str, str], options: Mapping[str, Any], directory: str) -> None:
    """Raise TopologyError if a variable that does not apply would have selected another cluster or state."""
    differing = [name for name, value in unused.items() if os.environ.get(name) != value]
    if names := " and ".join(name for name in differing if _is_selecting(name, options, directory)):
        problem = (
            f"the environment of this play's servers sets {names}, which could select another cluster, but the task "
            "runs on the controller. Nothing was changed. "
            "Set the controller's value in the task's own environment, and for a lookup add delegate_to: localhost"
        )
        raise TopologyError(add_topology_prefix(topology, problem))


@contextmanager
def using_environment(values: Mapping[str, str]) -> Generator[None]:
    """Set environment variables of this process during the block."""
    before = {name: os.environ[name] for name in values.keys() & os.environ.keys()}
    os.environ.update(values)
    try:
        yield
    finally:
        for name in values:
            os.environ.pop(name, None)
        os.environ.update(before)


def _evaluate(keyword: Any, templar: Templar) -> dict[str, str]:
    values = {}
    with _IS_EVALUATING.set(True):
        for entry in keyword if isinstance(keyword, list) else [keyword]:
            with suppress(AnsibleError, AttributeError):  # Ansible itself reports an invalid entry
                for name, value in (entry if isinstance(entry, Mapping) else templar.template(entry)).items():
                    with suppress(AnsibleError):
                        values[str(name)] = str(templar.template(value))
    return values


def _is_selecting(name: str, options: Mapping[str, Any], directory: str) -> bool:
    sources = [one for one in written_sources(options).values() if isinstance(one.get("config") or {}, Mapping)]
    memory = options.get("memory")
    uses_default_api = str(memory).startswith("kubernetes:") or any(
        one.get("strategy") == "kubernetes" and not (one.get("config") or {}).keys() & {"kubeconfig", "host"}
        for one in sources
    )
    if name.startswith((*(_OF_STATE if memory is None else ()), *(_OF_KUBERNETES if uses_default_api else ()))):
        return True
    programs = [one.get("config") for one in sources if one.get("strategy") in ("command", "inventory")]
    programs += [options] if options.get("driver") in ("exec", "external") else []
    if not programs or name in ("PATH", "HOME", "LANG"):
        return False
    return name.startswith(_OF_PROGRAMS) or any(
        re.search(rf"\b{re.escape(name)}\b", text) for text in _texts(programs, directory)
    )


def _texts(value: Any, directory: str) -> Iterator[str]:
    """Yield each text in the options of a program, and the content of each script or file that they name."""
    for text in nested_strings(value):
        yield text
        for path in (Path(directory, word) for word in text.split()):
            with suppress(OSError, ValueError):
                if path.is_file() and path.stat().st_size < _MAX_SCRIPT_BYTES:
                    yield path.read_text("utf-8", "replace")
