# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the argument specification of the option ``policy``, validates the option and fills in its defaults."""

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from .._model.endpoints import has_credentials
from .._model.errors import OptionError
from .._model.names import spelling_insensitive_key, why_host_is_invalid
from .._model.options import Spec
from .._model.policy import DURATION, POLICY_OPTIONS, Policy, PolicyOption
from .argument_errors import describe_argument_errors
from .values import parse_duration, split_list_items

_MAX_PRUNE = re.compile(r"[0-9]{1,9}|(?:100|[0-9]{1,2})%")
_WILDCARD = re.compile(r"[*?]|\[!?[^\[\]]+\]")
# The etcd driver distinguishes members of the same name as "name (id)", and patterns are split at that space.
_NODE_NAME_PATTERN = re.compile(r"(?:[\w.-]+@)?[\w.:%-]+|\(\w+\)")
_DEFAULT_ABSENCE_LIVE = 300.0
"""The default seconds for which a running member must be absent from a list that no person writes."""
_DEFAULT_ABSENCE_TABLE = 600.0
"""The default seconds for which a table member must be absent. It holds data, and could only return with a new ID."""


def _to_argument_spec(option: PolicyOption) -> dict[str, Any]:
    spec: dict[str, Any] = {"type": option.type, "default": option.default}
    if option.type == DURATION:
        spec.update(type="str", default=f"{option.default:g}")
    if option.type == "list":
        spec.update(elements="str", default=list(option.default))
    if option.choices:
        spec["choices"] = list(option.choices)
    if option.may_be_unset or option.default is None:
        del spec["default"]
    return spec


POLICY_SPEC: Spec = {key: _to_argument_spec(option) for key, option in POLICY_OPTIONS.items()}


def _parse_value(key: str, value: Any) -> Any:
    option = POLICY_OPTIONS[key]
    if option.type == "list":
        return tuple(value)
    if not option.limits:
        return value
    least, most = option.limits
    if option.type == DURATION:
        return parse_duration(f"policy.{key}", value, most=most)
    if not least <= value <= most:
        raise OptionError(f"policy.{key}", f"{value!r} is not between {least} and {most}")
    return value


def parse_policy(
    options: Mapping[str, Any],
    config: Mapping[str, Any],
    is_generated: bool = False,
    keeps_table: bool = False,
    extra_configs: Sequence[Mapping[str, Any]] = (),
) -> Policy:
    """Validate the policy and fill in its defaults.

    The default ``scope`` (the members that may be pruned) is the first of these that applies: all members, if the
    cluster keeps a member table; the discovered basenames, if ``node_basename_label`` is set; ``<node_basename>@*``, if
    ``node_basename`` is set; otherwise no members.

    :param config: the strategy's config, for the basename options and ``include_not_ready``.
    :param is_generated: whether the strategy alone shows that no person writes the list.
    :param keeps_table: whether the cluster keeps a member table.
    :param extra_configs: the configs of the further sources, each of which adds to the default scope.
    :raises OptionError: a value is out of range.
    """
    values = {key: _parse_value(key, value) for key, value in options.items() if value is not None}
    max_prune = re.sub(r"\s%$", "%", " ".join(str(values.get("max_prune", Policy.max_prune)).split()))
    if not _MAX_PRUNE.fullmatch(max_prune):
        raise OptionError("policy.max_prune", f"{max_prune!r} is neither a count nor a percentage such as '34%'")
    scope = values.get("scope")
    configs = (config, *extra_configs)
    of_nodes = scope is None and any(one.get("node_basename_label") for one in configs) and not keeps_table
    if scope is None and keeps_table:
        scope = ["*"]
    written_scopes = tuple(tuple(_scope_of_basenames([one]) if scope is None else scope) for one in configs)
    if scope is None:
        scope = _scope_of_basenames(configs)
    if keeps_table:
        values.setdefault("absent_for", _DEFAULT_ABSENCE_TABLE)
    absent_from_generated = values.get("absent_for", _DEFAULT_ABSENCE_LIVE)
    return Policy(
        **{
            **values,
            "max_prune": max_prune,
            # Splitting "app@ *" at its space would put every member in scope.
            "scope": tuple(split_list_items(scope, at_blanks=False) or scope),
            "protect": tuple(split_list_items(values.get("protect", ()))),
            # The name of a queue may contain commas and spaces.
            "accept_loss": tuple(pattern.lstrip().rstrip("\r\n") for pattern in values.get("accept_loss", ())),
        },
        written_scopes=written_scopes,
        include_not_ready=bool(config.get("include_not_ready")),
        scope_of_nodes=of_nodes,
        absent_for_live=absent_from_generated if is_generated else values.get("absent_for", 0.0),
        absent_from_generated=absent_from_generated,
    )


def _scope_of_basenames(configs: Iterable[Mapping[str, Any]]) -> list[str]:
    return list(dict.fromkeys(f"{one['node_basename']}@*" for one in configs if one.get("node_basename")))


def parse_policy_of_run(
    params: Mapping[str, Any],
    config: Mapping[str, Any],
    is_generated: bool,
    keeps_table: bool = False,
    extra_configs: Sequence[Mapping[str, Any]] = (),
) -> Policy:
    """Return the policy (see :func:`parse_policy`) with the options ``policy_override`` and ``remove`` applied."""
    options, override, remove = params.get("policy") or {}, params.get("policy_override"), params.get("remove")
    policy = parse_policy(options, config, is_generated, keeps_table, extra_configs)
    if override:
        validated = ArgumentSpecValidator(POLICY_SPEC).validate(override)
        if validated.error_messages:
            raise OptionError(
                "policy_override", describe_argument_errors(POLICY_SPEC, override, validated.error_messages)
            )
        changed = {key: validated.validated_parameters[key] for key, value in override.items() if value is not None}
        changed["protect"] = [*(options.get("protect") or ()), *changed.get("protect", ())]
        merged = parse_policy({**options, **changed}, config, is_generated, keeps_table, extra_configs)
        policy = replace(merged, written_scopes=policy.written_scopes)  # the run keeps the topology's state
    check_protect_patterns(policy.protect)
    check_scope_patterns(policy.scope)
    return policy if remove is None else replace(policy, remove=tuple(split_list_items(remove, at_blanks=False)))


def check_protect_patterns(patterns: Iterable[str]) -> None:
    """Raise :class:`OptionError` if a ``protect`` pattern cannot match any name, and so would protect nothing."""
    for pattern in patterns:
        if has_credentials(pattern):
            raise OptionError("policy.protect", "an entry contains a user name or a password. Give only the host")
        problem = _why_pattern_matches_nothing(pattern)
        if problem:
            raise OptionError(
                "policy.protect",
                f"{pattern!r} cannot match any member, because it {problem}. Use a name, a host or a pattern, such as "
                "app@10.0.0.3, 10.0.0.3 or app@10.0.0.*",
            )


def _why_pattern_matches_nothing(pattern: str) -> str | None:
    loose = spelling_insensitive_key(pattern)
    example = _WILDCARD.sub("x", loose)
    if not _NODE_NAME_PATTERN.fullmatch(example):
        return "is not a valid node name or host name"
    return why_host_is_invalid(loose.rpartition("@")[2]) if example == loose else None


def check_scope_patterns(patterns: Iterable[str]) -> None:
    """Raise :class:`OptionError` if a ``scope`` pattern cannot match any name."""
    for pattern in patterns:
        if "://" in pattern:
            raise OptionError("policy.scope", "a URL never matches a member. Use a name, a host or host:port")
        if " " in pattern.replace(" (", "("):  # etcd's members of one name are "name (id)"
            raise OptionError("policy.scope", f"{pattern!r} contains a space. Separate patterns with commas")
