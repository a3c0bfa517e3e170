# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Templates for the host in a node's name (``config.node_host``), such as ``<hostname>.<service>.<namespace>``."""

import re
from collections.abc import Collection, Mapping
from functools import lru_cache
from typing import Any, NamedTuple

from .addresses import canonical_ip, normalize_host
from .errors import OptionError
from .nodes import Node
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

ADDRESS_FIELDS = IP_FIELDS
SRV_FIELDS = ("hostname", *IP_FIELDS)
SERVICE_SRV_FIELDS = (*SRV_FIELDS, "service", "namespace", "cluster_domain")
"""The placeholders for A and AAAA records, for SRV records, and for the SRV records of a Kubernetes Service."""

SRV_TARGET = "target"
"""The attribute that keeps the SRV target of a renamed node, so that a member named after the target is recognised."""

_PLACEHOLDER = re.compile(r"<([^<>]*)>")
_LABEL = re.compile(r"[A-Za-z0-9_-]*(?:<\w+>[A-Za-z0-9_-]*)?")
_DOTTED_IPV4 = re.compile(r"(?<![0-9])[0-9]{1,3}(?:\.[0-9]{1,3}){3}(?![0-9])")
_DASHED_IPV4 = re.compile(r"(?<![0-9])[0-9]{1,3}(?:-[0-9]{1,3}){3}(?![0-9]|-[0-9])")


class HostTemplate(NamedTuple):
    """A parsed template. ``literals`` has the text before, between and after the placeholders in ``fields``."""

    literals: tuple[str, ...]
    fields: tuple[str, ...]

    @property
    def uses_ip(self) -> bool:
        return any(field in self.fields for field in IP_FIELDS)

    def render(self, values: Mapping[str, Any]) -> str:
        parts = [f"{literal}{values[field]}" for literal, field in zip(self.literals, self.fields, strict=False)]
        return "".join(parts) + self.literals[-1]

    def match(self, host: str, patterns: Mapping[str, str]) -> dict[str, str] | None:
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

    :raises OptionError: the text would not give each node a valid name of its own.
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
                f"{part!r} would give all nodes the same name. Include {' or '.join(identifying)}, with the angle "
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


def ip_from_dashed(label: str) -> str | None:
    """Return the IP address that a DNS label such as ``10-1-0-7`` stands for, or None."""
    return canonical_ip(label.replace("-", ".")) or canonical_ip(label.replace("-", ":"))


def find_ip_in_host(host: str) -> str | None:
    """Return the IP address from which a host was built, such as ``10.1.0.7`` for ``ip-10-1-0-7.example``, or None."""
    labels = host.split(".")
    candidates = (
        host,
        *labels,
        *_DOTTED_IPV4.findall(host),
        *_DASHED_IPV4.findall(host),
        *(label.partition("-")[2] for label in labels),  # an IPv6 address after a prefix
    )
    return next(filter(None, map(ip_from_dashed, candidates)), None)


def derive_host_template(host: str, values: Mapping[str, Any]) -> str | None:
    """Return a valid template that gives exactly ``host`` for a node with these values, or None if there is none.

    :param host: untrusted, because a node reports it before the cookie is checked.
    :param values: the value of each placeholder that the template may use.
    """
    if host == values.get("ip"):
        return MODES["ip"]
    domain = f".{values.get('cluster_domain')}"
    suffix = ".<cluster_domain>" if values.get("cluster_domain") and host.endswith(domain) else ""
    unused = [field for field in FIELDS if field != "cluster_domain" and values.get(field)]
    labels = []
    for label in (host[: -len(domain)] if suffix else host).split("."):
        field = next((one for one in unused if values[one] == label), None)
        labels.append(f"<{field}>" if field else label)
        unused = [one for one in unused if one != field]
    template = ".".join(labels)
    if values.get("ip") and find_ip_in_host(template) == values["ip"]:
        for field in (one for one in IP_FIELDS if one in unused):
            template = template.replace(values[field], f"<{field}>", 1)
    template += suffix
    try:
        check_host_template("template", template, [field for field in FIELDS if values.get(field)])
    except OptionError:
        return None
    return template if parse_host_form(template)[0].render(values) == host else None


def dns_record_host(fields: Collection[str], node: Node) -> str:
    """Return the address or the SRV target in the node's DNS record."""
    if "hostname" not in fields:
        return str(node.address)
    return str(node.attributes.get(SRV_TARGET) or node.name.rpartition("@")[2].partition(":")[0])


def dns_placeholder_values(fields: Collection[str], config: Mapping[str, Any], node: Node) -> dict[str, str]:
    """Return the value of each placeholder for a node. An SRV target without an address lacks the IP placeholders.

    :raises OptionError: the SRV target is outside the Kubernetes Service.
    """
    ip = canonical_ip(node.address)
    values = ip_placeholder_values(ip) if ip else {}
    if "hostname" in fields:
        target = dns_record_host(fields, node)
        values["hostname"], _dot, domain = target.lower().partition(".")
        if "service" in fields:
            service = config["service"].rpartition(".")[2]  # without _<port>._<protocol>
            if domain != normalize_host(f"{service}.{config['namespace']}.svc.{config['cluster_domain']}"):
                raise OptionError("SRV", f"the target {target!r} is not a pod of the Service")
            values.update(service=service, namespace=config["namespace"], cluster_domain=config["cluster_domain"])
    return values


def ip_placeholder_values(ip: str) -> dict[str, str]:
    return {"ip": ip, "dashed_ip": dashed_ip(ip)}
