# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of a topology: their argument spec, and the one validator, by which what passed the spec becomes a
:class:`Topology`, or an error that names the option."""

from __future__ import annotations

from typing import Any, Callable, Collection, Mapping, Optional

from ansible.module_utils.parsing.convert_bool import boolean
from ansible_collections.selfheal.cluster.plugins.module_utils._config.section import check_values, filled_in
from ansible_collections.selfheal.cluster.plugins.module_utils._config.values import list_of, time_of
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import (
    CALLS,
    Options,
    Source,
    Spec,
    Topology,
    check_known,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import VERDICTS
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies import registry as strategies

AUTO = "auto"
DEFAULT_DRIVER = "erlang"
BUSY = "busy"
"""What a run is that changed nothing since another one did."""


def discovery_spec(config: Spec) -> dict[str, dict[str, Any]]:
    """The spec of what a discovery needs.

    :param config: the spec of ``config``.
    """
    return {
        "topology": {"type": "str", "default": "default"},
        "strategy": {"type": "str", "required": True},
        "config": {"type": "dict", "default": {}, "options": config},
    }


def topology_spec(config: Spec, driver_config: Spec, policy: Spec) -> dict[str, dict[str, Any]]:
    """The spec of a whole topology."""
    return {
        **discovery_spec(config),
        "driver": {"type": "str", "default": DEFAULT_DRIVER},
        "driver_config": {"type": "dict", "default": {}, "options": driver_config},
        **{call: {"type": "list", "elements": "raw"} for call in CALLS},
        "memory": {"type": "str"},
        "paused_until": {"type": "str"},
        "policy": {"type": "dict", "default": {}, "apply_defaults": True, "options": policy},
    }


def discovery_spec_for(params: Mapping[str, Any]) -> dict[str, dict[str, Any]]:
    """The spec for these ``strategy`` and ``config``.

    It has the options of all strategies where ``config`` has others than those of the chosen one, or where it is not
    known which one is chosen.
    """
    return discovery_spec(_config_spec(params))


def topology_spec_for(params: Mapping[str, Any]) -> dict[str, dict[str, Any]]:
    """The same with ``driver``, ``driver_config`` and ``policy``: the options of those alone that are given."""
    return topology_spec(_config_spec(params), _driver_config_spec(params), _policy_spec(params))


def _config_spec(params: Mapping[str, Any]) -> Spec:
    given = params.get("config")
    own = _spec_of(params.get("strategy"), given, strategies.NAMES, strategies.options_of) if given else {}
    if own is not None:
        return own
    from ansible_collections.selfheal.cluster.plugins.module_utils._config.merged import CONFIG_SPEC

    return CONFIG_SPEC


def _driver_config_spec(params: Mapping[str, Any]) -> Spec:
    given = params.get("driver_config")
    if not given:
        return {}
    from ansible_collections.selfheal.cluster.plugins.module_utils._drivers import registry as drivers

    own = _spec_of(params.get("driver") or DEFAULT_DRIVER, given, drivers.NAMES, drivers.options_of)
    if own is not None:
        return own
    from ansible_collections.selfheal.cluster.plugins.module_utils._config.merged import DRIVER_CONFIG_SPEC

    return DRIVER_CONFIG_SPEC


def _policy_spec(params: Mapping[str, Any]) -> Spec:
    if not params.get("policy"):
        return {}
    from ansible_collections.selfheal.cluster.plugins.module_utils._config.policy import POLICY_SPEC

    return POLICY_SPEC


def _spec_of(chosen: Any, given: Any, known: Collection[str], options_of: Callable[[str], Options]) -> Optional[Spec]:
    """The spec of the chosen one's options, None if it does not have all that are given."""
    if chosen not in known or not isinstance(given, Mapping):
        return None
    spec = options_of(chosen).spec
    return spec if given.keys() <= spec.keys() else None


def source_of(params: Mapping[str, Any]) -> Source:
    """The discovery half of a topology.

    :param params: ``topology``, ``strategy`` and ``config``, as the argument spec returns them.
    :raises OptionError: an option is unknown, missing, or has a value that the strategy doesn't take.
    """
    strategy = params["strategy"]
    check_known("strategy", strategy, strategies.NAMES)
    options = strategies.options_of(strategy)
    config = filled_in("config", strategy, options, params.get("config") or {})
    check_values("config", options, config)
    return Source(params.get("topology") or "default", strategy, options.together(config), options.authoritative)


def topology_of(params: Mapping[str, Any]) -> Topology:
    """The whole topology.

    :param params: what the argument spec returns.
    :raises OptionError: see :func:`source_of`.
    """
    from ansible_collections.selfheal.cluster.plugins.module_utils._config.driver import (
        calls_of,
        driver_config_of,
        require_names,
    )
    from ansible_collections.selfheal.cluster.plugins.module_utils._config.policy import (
        check_protect,
        policy_of,
        policy_warnings,
    )
    from ansible_collections.selfheal.cluster.plugins.module_utils._drivers import registry as drivers

    source = source_of(params)
    own = strategies.options_of(source.strategy)
    driver = params.get("driver") or DEFAULT_DRIVER
    check_known("driver", driver, drivers.NAMES)
    options = drivers.options_of(driver)
    driver_config = driver_config_of(driver, options, params)
    require_names(driver, options, source)
    options.check_source(driver_config, source.strategy, own)
    meant = driver_config[options.other_driver] if options.other_driver else None
    policy = policy_of(params.get("policy") or {}, source.config, own.may_lack_live, options.keeps_table)
    check_protect(policy.protect, options.erlang_names)
    used = drivers.options_of(meant or driver).policy
    return Topology(
        source,
        meant or driver,
        drivers.options_of(meant).own(driver_config) if meant else driver_config,
        policy,
        **calls_of(options, params),
        paused_until=pause_of(params.get("paused_until")),
        warnings=tuple(policy_warnings(policy, f"driver {meant or driver!r}", used)),
    )


def watch_of(given: Any) -> Optional[bool]:
    """
    :returns: None for ``auto``, which watches where the source can be watched.
    :raises OptionError: it is neither ``auto`` nor a boolean as Ansible writes it.
    """
    if str(given).strip().lower() == AUTO:
        return None
    try:
        return bool(boolean(given))
    except TypeError:
        raise OptionError("watch", f"{given!r} is not '{AUTO}', true or false") from None


def fail_on_of(given: Collection[str]) -> list[str]:
    """Parse the option ``fail_on``.

    :raises OptionError: a word is neither a verdict nor ``busy``.
    """
    words = list_of(given)
    if not words:
        return words
    known = (*VERDICTS, BUSY)
    for word in words:
        if word not in known:
            from ansible_collections.selfheal.cluster.plugins.module_utils._model.suggestions import did_you_mean

            hint = did_you_mean(str(word), known)
            raise OptionError("fail_on", f"{word!r} is none of {', '.join(known)}{hint}")
    return words


def pause_of(given: Optional[str]) -> Optional[float]:
    """The option ``paused_until``, in seconds since 1970.

    :raises OptionError: it is no time.
    """
    return time_of("paused_until", given) if given else None
