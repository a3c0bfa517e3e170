# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How a strategy or a driver declares its options and what it can do, and a topology whose options are checked."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any, Callable, Collection, Iterable, Mapping, Optional, Sequence

from .errors import OptionError
from .names import check_basename
from .nodes import Node
from .policy import Policy
from .suggestions import did_you_mean

Spec = Mapping[str, Mapping[str, Any]]
"""An argument spec, as Ansible has it."""

CALLS = ("connect", "disconnect", "list_nodes")
FENCE = "fence"
A_DAY = 86400
DURATION = "duration"
"""The type of an option that takes a duration. It is text for Ansible, and seconds once it is parsed."""


def any_value(option: str, value: Any) -> None:
    """Accept it."""


@dataclass(frozen=True)
class Option:
    """One option. One with neither ``default`` nor ``required`` may be left unset.

    ``type``, ``elements``, ``no_log`` and ``options`` are those of an argument spec, and the same in all strategies, or
    all drivers, that have an option of this name. ``check`` takes the path of the option and its value, and raises
    :class:`OptionError` if the value is out of its range.
    """

    type: str = "str"
    default: Any = None
    required: bool = False
    choices: tuple[str, ...] = ()
    elements: Optional[str] = None
    no_log: bool = False
    options: Optional[Spec] = None
    may_be_empty: bool = False
    check: Callable[[str, Any], object] = any_value

    @property
    def spec(self) -> dict[str, Any]:
        """Its entry in an argument spec."""
        entry = {"elements": self.elements, "no_log": self.no_log, "options": self.options}
        kind = "str" if self.type == DURATION else self.type
        return {"type": kind, **{key: value for key, value in entry.items() if value}}


def port(default: Optional[int] = None) -> Option:
    return Option("int", default, check=_check_port)


def count(default: int) -> Option:
    return Option("int", default, check=_check_positive)


def seconds(default: float) -> Option:
    return Option(DURATION, default, check=_check_positive)


def basename() -> Option:
    """The part of all nodes' names before the ``@``."""
    return Option(check=check_basename)


def _check_port(option: str, value: int) -> None:
    if not 0 < value < 65536:
        raise OptionError(option, f"{value!r} is not a port")


def _check_positive(option: str, value: float) -> None:
    if not 0 < value <= A_DAY:
        raise OptionError(option, f"{value!r} is not more than 0 and up to {A_DAY}")


@dataclass(frozen=True)
class Options:
    """The options of one strategy or driver, in the order in which their values are checked."""

    options: Mapping[str, Option] = field(default_factory=dict)

    @property
    def names(self) -> frozenset[str]:
        return frozenset(self.options)

    @property
    def spec(self) -> dict[str, dict[str, Any]]:
        return {name: option.spec for name, option in self.options.items()}

    def own(self, values: Mapping[str, Any]) -> dict[str, Any]:
        """Those of the values that are of its options."""
        return {name: value for name, value in values.items() if name in self.options}


def as_given(config: dict[str, Any]) -> dict[str, Any]:
    """Accept them."""
    return config


def any_source(config: Mapping[str, Any], strategy: str, options: StrategyOptions) -> None:
    """Accept the source, whichever it is."""


def any_nodes(config: Mapping[str, Any], nodes: Sequence[Node]) -> Sequence[str]:
    """Accept the nodes without a warning."""
    return ()


def overridden_ports(option: str, port: Optional[int], listed: Mapping[str, Optional[int]]) -> list[str]:
    """Return a warning if a port in ``driver_config`` is used in place of ports that are listed, by node name."""
    names = [name for name, own in listed.items() if port and own not in (None, port)]
    if not names:
        return []
    more = f" and {len(names) - 1} more" if len(names) > 1 else ""
    return [
        f"driver_config.{option} ({port}) overrides the port of {names[0]}{more} in config.nodes: remove one of them"
    ]


def never(config: Mapping[str, Any]) -> bool:
    """Say no of any options."""
    return False


@dataclass(frozen=True)
class StrategyOptions(Options):
    """What a strategy takes, and what its source can do.

    source: the options that say which source it is. The others say how it is asked, and with whose rights.
    together: takes the whole ``config``, checks what depends on several options, and fills in what follows from them.
    authoritative: it can list every node, so that a node which a complete answer lacks may be pruned.
    watchable: it reports changes by itself, so that it need not be polled.
    has_ttl: its answers have a time to live.
    samples: a complete answer may be a random part of the list.
    lacks_not_ready: a complete answer lacks members that run and are not ready.
    has_witness: whether a discovery that confirms another one asks a second witness, see ``Discovery.still_running``.
    asks_kubernetes: ``config`` says how to reach an API server of Kubernetes, which forwards ports to the nodes.
    """

    source: tuple[str, ...] = ()
    together: Callable[[dict[str, Any]], dict[str, Any]] = as_given
    authoritative: bool = True
    watchable: bool = False
    has_ttl: bool = False
    samples: bool = False
    lacks_not_ready: bool = False
    has_witness: Callable[[Mapping[str, Any]], bool] = never
    asks_kubernetes: bool = False

    @property
    def may_lack_live(self) -> bool:
        """Whether a complete answer may lack a live member, so that it has to be missing for minutes."""
        return self.samples or self.lacks_not_ready


@dataclass(frozen=True)
class DriverOptions(Options):
    """What a driver takes.

    erlang_names: every node's name must have the form ``<base>@<host>``.
    takes: which of CALLS and FENCE it supports. What it does not take is an error.
    policy: which of the policy's driver-specific keys it uses. Setting another one gives a warning.
    instead: option -> the options, those of ``takes`` among them, that cannot be combined with it.
    other_driver: the option whose value names the driver that is meant, an old name for it.
    own_way: values of CALLS that mean the driver's own way, as if left out.
    keeps_table: the cluster itself keeps a table of its members, so that it tells who is one.
    check_source: takes ``driver_config`` and the strategy's name and options, and raises :class:`OptionError` where the
        one does not go with the other.
    check_nodes: takes ``driver_config`` and the nodes of a static list, and returns warnings or raises
        :class:`OptionError`.
    """

    erlang_names: bool = False
    takes: tuple[str, ...] = ()
    policy: tuple[str, ...] = ()
    instead: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    other_driver: Optional[str] = None
    own_way: Mapping[str, list[Any]] = field(default_factory=dict)
    keeps_table: bool = False
    check_source: Callable[[Mapping[str, Any], str, StrategyOptions], None] = any_source
    check_nodes: Callable[[Mapping[str, Any], Sequence[Node]], Sequence[str]] = any_nodes


def check_known(option: str, value: Any, known: Collection[str]) -> None:
    """
    :raises OptionError: there is no strategy, or no driver, of that name.
    """
    if value not in known:
        hint = did_you_mean(str(value), known)
        raise OptionError(option, f"{value!r} is unknown, choose one of {', '.join(sorted(known))}{hint}")


def check_own(option: str, chosen: str, options: Options, given: Iterable[str]) -> None:
    """
    :param option: ``config`` or ``driver_config``, whose keys are ``given``.
    :raises OptionError: the chosen strategy or driver does not have one of these options.
    """
    for key in sorted(given):
        if key not in options.names:
            choices = ", ".join(sorted(options.names)) or "none"
            problem = f"is not an option of {chosen!r} (its options: {choices})"
            hint = did_you_mean(key, options.names, f"{option}.")
            raise OptionError(f"{option}.{key}", problem + hint)


@dataclass(frozen=True)
class Source:
    """Where the desired membership comes from: a strategy and its whole config, defaults filled in."""

    topology: str
    strategy: str
    config: Mapping[str, Any]
    authoritative: bool


@dataclass(frozen=True)
class Topology:
    """One cluster to keep whole. The driver decides which values ``connect``, ``disconnect`` and ``list_nodes`` may
    have; None is its own way. ``paused_until``: nothing is changed before that time, in seconds since 1970.
    ``warnings`` name the options that have no effect."""

    source: Source
    driver: str
    driver_config: Mapping[str, Any]
    policy: Policy
    connect: Optional[Sequence[Any]] = None
    disconnect: Optional[Sequence[Any]] = None
    list_nodes: Optional[Sequence[Any]] = None
    paused_until: Optional[float] = None
    warnings: tuple[str, ...] = ()

    @property
    def name(self) -> str:
        return self.source.topology
