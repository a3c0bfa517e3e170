# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Data types for the option declarations of strategies and drivers, and for a topology's validated settings."""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from .display import Column, TableDisplay
from .errors import OptionError
from .names import abbreviate_names, check_basename, check_node_name
from .nodes import EXTRA_SOURCE, Node
from .policy import SECONDS_PER_DAY, Policy
from .reasons import BaseOperation
from .results import MemberTableResult
from .suggestions import did_you_mean, join_problems, suggest_option

type Spec = Mapping[str, Mapping[str, Any]]
"""An Ansible argument spec."""

CALLS = ("connect", "disconnect", "list_nodes")
FENCE = "fence"
DURATION = "duration"
"""The option type for durations. Ansible sees a string, which is later parsed into seconds."""


def accept_any_value(option: str, value: Any) -> None:
    """Accept any value. This is the default validator for options that declare none."""


@dataclass(frozen=True)
class Option:
    """The declaration of one option. An option that has no default and is not required may be left unset.

    ``type``, ``elements``, ``no_log`` and ``options`` mean the same as in an argument spec. They must be identical in
    all strategies, or all drivers, that share the option's name. ``check`` receives the option's path and value, and
    raises :class:`OptionError` if the value is out of range.
    """

    type: str = "str"
    default: Any = None
    required: bool = False
    choices: tuple[str, ...] = ()
    elements: str | None = None
    no_log: bool = False
    options: Spec | None = None
    may_be_empty: bool = False
    check: Callable[[str, Any], object] = accept_any_value

    @property
    def spec(self) -> dict[str, Any]:
        """The option's entry in an Ansible argument spec."""
        entry = {"elements": self.elements, "no_log": self.no_log, "options": self.options}
        kind = "str" if self.type == DURATION else self.type
        return {"type": kind, **{key: value for key, value in entry.items() if value}}


def port_option(default: int | None = None) -> Option:
    return Option("int", default, check=_check_port)


def positive_int_option(default: int) -> Option:
    return Option("int", default, check=_check_positive)


def duration_option(default: float) -> Option:
    return Option(DURATION, default, check=_check_duration)


def _check_duration(option: str, value: float) -> None:
    if option.endswith(".timeout") and value > 0 and not value % 1000:  # as copied from libcluster or a client
        raise OptionError(option, f"{value:.0f} seconds looks like milliseconds: write {value:.0f}ms, or another time")
    _check_positive(option, value)


def _check_port(option: str, value: int) -> None:
    if not 0 < value < 65536:
        raise OptionError(option, f"{value!r} is not a port from 1 to 65535")


def _check_positive(option: str, value: float) -> None:
    if not 0 < value <= SECONDS_PER_DAY:
        raise OptionError(option, f"{value!r} must be greater than 0 and at most {SECONDS_PER_DAY}")


BASENAME_OPTIONS = {"node_basename": Option(check=check_basename), "epmd_port": port_option(4369)}
"""The part of node names before the ``@``, and the port of the epmd that lists the names if that part is a pattern."""


@dataclass(frozen=True)
class Options:
    """The options of one strategy or driver, in validation order."""

    options: Mapping[str, Option] = frozendict()

    @property
    def names(self) -> frozenset[str]:
        return frozenset(self.options)

    @property
    def spec(self) -> dict[str, dict[str, Any]]:
        return {name: option.spec for name, option in self.options.items()}


def return_config_unchanged(config: dict[str, Any]) -> dict[str, Any]:
    """Return the config unchanged. This is the default for ``check_combination``."""
    return config


def accept_any_source(config: Mapping[str, Any], strategy: str, options: StrategyOptions) -> None:
    """Accept any strategy. This is the default for a driver's ``check_source``."""


def accept_any_nodes(config: Mapping[str, Any], nodes: Sequence[Node]) -> None:
    """Accept any nodes. This is the default for a driver's ``check_nodes``."""


def refuse_overridden_ports(option: str, port: int | None, listed: Mapping[str, int | None]) -> None:
    """Raise :class:`OptionError` if the port in ``driver_config`` contradicts the port of a node in a static list."""
    names = [name for name, own in listed.items() if port and own not in (None, port)]
    if names:
        raise OptionError(
            f"driver_config.{option}",
            f"{port} would override the port of {abbreviate_names(names)} in config.nodes. Set the port in one place",
        )


def unsupported_for_any_config(config: Mapping[str, Any]) -> bool:
    """Return False. This is the default for capabilities of a strategy that depend on its config."""
    return False


type HostAdvice = Callable[[Mapping[str, Any], Node, str], str]
"""Takes a config, a listed node and the host in its real name. Returns the change that makes the names match, or ""."""


def advise_to_correct_source(config: Mapping[str, Any], node: Node, host: str) -> str:
    """Return the advice for a source whose entries are the node names. This is the default for ``advise_on_host``."""
    return f"make the source list the node under that name, or use the strategy static with address: {node.address}"


@dataclass(frozen=True)
class StrategyOptions(Options):
    """The options of a strategy, and the capabilities of its source.

    ``source``: the options that identify the source, as opposed to connection settings and credentials.
    ``check_combination``: checks the rules that span several options, and returns ``config`` with derived values.
    ``authoritative``: the source can list every node, so a node missing from a complete answer may be pruned.
    ``watchable``: the source pushes changes, so it does not have to be polled.
    ``has_ttl``: answers have a time to live.
    ``samples``: a complete answer may be a random subset of the nodes.
    ``may_be_written``: a person writes the list by hand, unless the discovery says that it is generated.
    ``has_cross_check``: returns whether the source has a second query that checks if an unlisted node still runs.
    ``lists_full_names``: returns whether the source can supply full ``name@host`` node names by itself.
    ``reads_project``: the project's files may hold the nodes, so two copies of the project may list different ones.
    ``uses_kubernetes_api``: ``config`` describes a Kubernetes API server, which can forward ports to the nodes.
    ``advise_on_host``: returns the setting to change if a node responds with another host in its name.
    """

    source: tuple[str, ...] = ()
    check_combination: Callable[[dict[str, Any]], dict[str, Any]] = return_config_unchanged
    authoritative: bool = True
    watchable: bool = False
    has_ttl: bool = False
    samples: bool = False
    may_be_written: bool = False
    has_cross_check: Callable[[Mapping[str, Any]], bool] = unsupported_for_any_config
    lists_full_names: Callable[[Mapping[str, Any]], bool] = unsupported_for_any_config
    reads_project: bool = False
    uses_kubernetes_api: bool = False
    advise_on_host: HostAdvice = advise_to_correct_source


@dataclass(frozen=True)
class DriverOptions(Options):
    """The options and capabilities of a driver.

    ``erlang_names``: every node name must have the form ``<base>@<host>``.
    ``supported``: which of ``connect``, ``disconnect``, ``list_nodes`` and ``fence`` the user may set.
    ``policy``: the driver-specific policy keys that the driver uses. Setting any other is an error.
    ``builtin_calls``: values of ``connect``, ``disconnect`` and ``list_nodes`` that equal the driver's default
    behaviour. They are treated as unset.
    ``keeps_table``: the cluster keeps a member table, which determines membership.
    ``takes_extra_sources``: a topology may have several sources.
    ``joins_published``: an unready pod is connected if its Service has ``publishNotReadyAddresses``.
    ``check_combination``: receives ``driver_config``, and raises :class:`OptionError` if its options conflict.
    ``step_timeout``: the seconds, beyond the option ``timeout``, for which a step may continue after an interruption.
    ``check_source``: receives ``driver_config`` and the strategy's name and options, and raises :class:`OptionError` if
    they are incompatible.
    ``check_nodes``: receives ``driver_config`` and the nodes of a static list, and raises :class:`OptionError` if they
    are incompatible.
    ``operations``, ``columns``: the driver's own membership operations, and its own columns in the member list.
    ``metrics``: the help text of each of its own metrics.
    ``display``: receives any driver's result key ``table`` and the members' display names, and returns additions to the
    reports if the table is its own.
    """

    erlang_names: bool = False
    supported: tuple[str, ...] = ()
    policy: tuple[str, ...] = ()
    builtin_calls: Mapping[str, list[Any]] = frozendict()
    keeps_table: bool = False
    takes_extra_sources: bool = False
    joins_published: bool = False
    step_timeout: float = 10.0
    check_combination: Callable[[dict[str, Any]], object] = return_config_unchanged
    check_source: Callable[[Mapping[str, Any], str, StrategyOptions], None] = accept_any_source
    check_nodes: Callable[[Mapping[str, Any], Sequence[Node]], None] = accept_any_nodes
    operations: tuple[BaseOperation, ...] = ()
    columns: tuple[Column, ...] = ()
    metrics: Mapping[str, str] = frozendict()
    display: Callable[[MemberTableResult, Mapping[str, str]], TableDisplay | None] | None = None


def check_known_choice(option: str, value: Any, known: Collection[str]) -> None:
    """Raise :class:`OptionError` unless the value is the name of a known strategy or driver."""
    if value not in known:
        hint = did_you_mean(str(value), known)
        raise OptionError(option, f"{value!r} is unknown, choose one of {', '.join(sorted(known))}{hint}")


def foreign_options(option: str, chosen: str, options: Options, supplied: Iterable[str]) -> Iterator[tuple[str, str]]:
    """Yield the path of each given key that is not an option of the chosen strategy or driver, with its problem.

    :param option: the name of the dictionary being checked, ``config`` or ``driver_config``.
    """
    choices = f" (its options: {', '.join(sorted(options.names)) or 'none'})"
    for key in sorted(set(supplied) - options.names):
        hint = suggest_option(key, options.spec, f"{option}.")
        yield f"{option}.{key}", f"is not an option of {chosen!r}{choices}{hint}"
        choices = ""


def check_option_names(option: str, chosen: str, options: Options, supplied: Iterable[str]) -> None:
    """Raise an :class:`OptionError` that names all of the :func:`foreign_options`, if there are any."""
    foreign = list(foreign_options(option, chosen, options, supplied))
    if foreign:
        (first, problem), *others = foreign
        raise OptionError(first, join_problems([problem, *map(": ".join, others)]))


@dataclass(frozen=True)
class Source:
    """The source of the desired membership: a strategy and its config, with defaults filled in.

    ``secrets``: the topology's other secrets, for callers that have no module to mask them.
    ``extra``: the topology's further sources (``extra_sources``). The other fields describe only the first source.
    ``prefix``: the start of the paths of this source's options, such as ``extra_sources[0].``.
    """

    topology: str
    strategy: str
    config: Mapping[str, Any]
    authoritative: bool
    secrets: Collection[str] = field(default=(), repr=False, compare=False)
    advise_on_host: HostAdvice = field(default=advise_to_correct_source, repr=False, compare=False)
    extra: tuple[Source, ...] = ()
    prefix: str = ""

    @property
    def parts(self) -> tuple[Source, ...]:
        """Each of the topology's sources by itself."""
        return (replace(self, extra=()), *self.extra) if self.extra else (self,)

    @property
    def label(self) -> str:
        """The name of this source in the messages of a topology that has several."""
        return f"{self.prefix.rstrip('.') or 'the first source'} ({self.strategy})"

    def advise_on_name(self, node: Node, real_name: str) -> str:
        """Return the settings that would list a node under the name with which it responds, or an empty string.

        :param real_name: untrusted, because the node sends it before the cookie is checked.
        """
        for index, source in enumerate(self.extra):
            if node.attributes.get(EXTRA_SOURCE) == index:
                advice = source.advise_on_name(node, real_name)
                return advice and f"in {source.label}, {advice}"
        try:
            basename, _at, host = check_node_name("name", real_name).partition("@")
        except OptionError:
            return ""
        listed_basename, _at, listed_host = node.name.partition("@")
        changes = []
        if basename != listed_basename:
            has_option = self.config.get("node_basename")
            changes.append(f"set config.node_basename: {basename}" if has_option else f"list the node as {basename}@…")
        if host != listed_host:
            changes.append(self.advise_on_host(self.config, node, host))
        return " and ".join(changes) if all(changes) else ""


@dataclass(frozen=True)
class Topology:
    """The validated settings for one managed cluster.

    ``connect``, ``disconnect``, ``list_nodes``: driver-specific overrides. None selects the built-in behaviour.
    ``paused_until``: the Unix time before which nothing is changed.
    ``overrides``: the run's options ``policy_override`` and ``driver_override``, which have been applied.
    ``warnings``: messages about options of the run, such as ``watch``, that have no effect.
    """

    source: Source
    driver: str
    driver_config: Mapping[str, Any]
    policy: Policy
    connect: Sequence[Any] | None = None
    disconnect: Sequence[Any] | None = None
    list_nodes: Sequence[Any] | None = None
    paused_until: float | None = None
    overrides: Mapping[str, Mapping[str, Any]] = field(default=frozendict(), compare=False)
    warnings: tuple[str, ...] = ()

    @property
    def name(self) -> str:
        return self.source.topology
