# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Templates for the host in a pod's node name (``config.node_host``), such as ``<hostname>.<service>.<namespace>``."""

from __future__ import annotations

import re
from functools import lru_cache
from typing import Any, Collection, Mapping, NamedTuple, Optional

from .addresses import canonical_ip
from .errors import OptionError
from .suggestions import closest_name

MODES = {
    "ip": "<ip>",
    "dns": "<dashed_ip>.<namespace>.pod.<cluster_domain>",
    "hostname": "<hostname>.<service>.<namespace>.svc.<cluster_domain>",
}
"""The template that each value of ``config.mode`` stands for."""

POD_NAME_FIELDS = ("hostname", "pod")
IP_FIELDS = ("ip", "dashed_ip")
FIELDS = (*POD_NAME_FIELDS, *IP_FIELDS, "service", "namespace", "cluster_domain")

_PLACEHOLDER = re.compile(r"<([^<>]*)>")
_LABEL = re.compile(r"[A-Za-z0-9_-]*(?:<\w+>[A-Za-z0-9_-]*)?")


class HostTemplate(NamedTuple):
    """A parsed template. ``literals`` has the text before, between and after the placeholders in ``fields``."""

    literals: tuple[str, ...]
    fields: tuple[str, ...]

    @property
    def uses_ip(self) -> bool:
        return any(field in self.fields for field in IP_FIELDS)

    def render(self, values: Mapping[str, Any]) -> str:
        parts = [f"{literal}{values[field]}" for literal, field in zip(self.literals, self.fields)]
        return "".join(parts) + self.literals[-1]

    def match(self, host: str, patterns: Mapping[str, str]) -> Optional[dict[str, str]]:
        """Return the value of each placeholder in a host, or None if the host does not fit this template.

        :param patterns: a regular expression for each placeholder.
        """
        escaped = self._replace(literals=tuple(map(re.escape, self.literals)))
        found = re.fullmatch(escaped.render({field: f"(?P<{field}>{patterns[field]})" for field in self.fields}), host)
        return found.groupdict() if found else None


@lru_cache(maxsize=256)
def parse_host_form(form: str) -> tuple[HostTemplate, ...]:
    """Parse a value of ``config.mode`` or ``config.node_host``. A second template is for pods without a host name."""
    pieces = (_PLACEHOLDER.split(text.strip()) for text in MODES.get(form, form).split(","))
    return tuple(HostTemplate(tuple(parts[::2]), tuple(parts[1::2])) for parts in pieces)


def check_host_template(option: str, text: str, known: Collection[str] = FIELDS) -> None:
    """Check the syntax of ``config.node_host``.

    :raises OptionError: the text would not give each pod a valid name of its own.
    """
    identifying = [f"<{field}>" for field in known if field in (*POD_NAME_FIELDS, *IP_FIELDS)]
    for part in map(str.strip, text.split(",")):
        fields = _PLACEHOLDER.findall(part)
        for field in fields:
            if field not in known:
                close = closest_name(field, known) or next((one for one in known if one in field.split("_")), None)
                advice = f"Write <{close}>" if close else f"Use {', '.join(f'<{one}>' for one in known)}"
                raise OptionError(option, f"<{field}> is not a placeholder of this strategy. {advice}")
        if "@" in part:
            raise OptionError(option, f"{part!r} must be only the part after the @. Set the rest as node_basename")
        if not any(placeholder in part for placeholder in identifying):
            raise OptionError(
                option,
                f"{part!r} would give all pods the same name. Include {' or '.join(identifying)}, with the angle "
                "brackets",
            )
        if len(set(fields)) < len(fields) or not all(label and _LABEL.fullmatch(label) for label in part.split(".")):
            raise OptionError(
                option,
                f"{part!r} is not a valid template. Use letters, digits, '-', '_' and each placeholder at most once, "
                "with a dot between any two placeholders",
            )


def dashed_ip(ip: str) -> str:
    """Return an IP address as Kubernetes writes it in a pod's DNS name, such as ``10-1-0-7``."""
    return ip.replace(".", "-").replace(":", "-")


def ip_from_dashed(label: str) -> Optional[str]:
    """Return the IP address that a DNS label such as ``10-1-0-7`` stands for, or None."""
    return canonical_ip(label.replace("-", ".")) or canonical_ip(label.replace("-", ":"))


def derive_host_template(host: str, values: Mapping[str, Any]) -> Optional[str]:
    """Return the template that gives ``host`` for a pod with these values, or None if the host is not that pod's."""
    if host == values.get("ip"):
        return MODES["ip"]
    domain = f".{values['cluster_domain']}"
    suffix = ".<cluster_domain>" if host.endswith(domain) else ""
    unused = [field for field in FIELDS if field != "cluster_domain" and values.get(field)]
    labels = []
    for label in (host[: -len(domain)] if suffix else host).split("."):
        field = next((one for one in unused if values[one] == label), None)
        labels.append(f"<{field}>" if field else label)
        unused = [one for one in unused if one != field]
    is_own = any(f"<{field}>" in labels for field in (*POD_NAME_FIELDS, *IP_FIELDS))
    return ".".join(labels) + suffix if is_own else None
