# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the modules' Ansible argument specs, which contain the options of every discovery strategy and driver.

Each type is checked and each secret is masked before a run starts, whichever strategy is chosen. Strategy and driver
options have no defaults here, because the same option can have a different default in each strategy.
"""

from collections.abc import Iterable
from typing import Any

from .._drivers import registry as drivers
from .._model.options import CALLS, Options, Spec
from .._strategies import registry as strategies
from .policy_options import POLICY_SPEC

DEFAULT_DRIVER = "erlang"


def merge_specs(declarations: Iterable[Options]) -> dict[str, dict[str, Any]]:
    """Merge the options of several strategies, or several drivers, into one spec.

    :raises ValueError: two declarations of an option differ in type or in ``no_log``.
    """
    spec: dict[str, dict[str, Any]] = {}
    for options in declarations:
        for name, option in options.spec.items():
            if spec.setdefault(name, option) != option:
                raise ValueError(f"option {name!r} is declared as both {spec[name]} and {option}, which conflict")
    return {name: spec[name] for name in sorted(spec)}


CONFIG_SPEC = merge_specs(map(strategies.get_declared_options, strategies.NAMES))
DRIVER_CONFIG_SPEC = merge_specs(map(drivers.get_declared_options, drivers.NAMES))


_SOURCE_SPEC: dict[str, dict[str, Any]] = {
    "strategy": {"type": "str", "required": True},
    "config": {"type": "dict", "default": {}, "options": CONFIG_SPEC},
}
DISCOVERY_SPEC: dict[str, dict[str, Any]] = {
    "topology": {"type": "str", "default": "default"},
    **_SOURCE_SPEC,
    "extra_sources": {"type": "list", "elements": "dict", "options": _SOURCE_SPEC},
}
TOPOLOGY_SPEC: dict[str, dict[str, Any]] = {
    **DISCOVERY_SPEC,
    "driver": {"type": "str", "default": DEFAULT_DRIVER},
    "driver_config": {"type": "dict", "default": {}, "options": DRIVER_CONFIG_SPEC},
    **{call: {"type": "list", "elements": "raw"} for call in CALLS},
    "memory": {"type": "str"},
    "paused_until": {"type": "str"},
    "policy": {"type": "dict", "default": {}, "apply_defaults": True, "options": POLICY_SPEC},
}


class _ListedChoices(tuple[str, ...]):
    """Choices that Ansible does not enforce. ``parse_topology`` suggests a name, and accepts an empty driver."""

    def __contains__(self, value: object) -> bool:
        return True


def top_level_spec(spec: Spec) -> dict[str, dict[str, Any]]:
    """Return the spec that a module declares to Ansible, and that its documentation must match.

    It has no nested options, or each module would have to document them all. ``strategy`` is not required in it,
    because the action plugin can take that option from a cluster file.
    """
    top = {name: {key: one[key] for key in one.keys() - {"options", "apply_defaults"}} for name, one in spec.items()}
    for name, choices in (("strategy", strategies.NAMES), ("driver", drivers.NAMES)):
        if name in top:
            top[name].update(required=False, choices=_ListedChoices(choices))
    return top
