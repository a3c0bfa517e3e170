# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Names the nodes of the DNS strategies by the template in ``config.node_host``."""

from collections.abc import Collection, Mapping
from typing import Any

from ..._model.errors import OptionError
from ..._model.findings import Code, Finding
from ..._model.host_templates import SRV_TARGET, HostTemplate, dns_placeholder_values, dns_record_host, parse_host_form
from ..._model.names import build_node_name
from ..._model.nodes import Discovery, Node


class _TemplateDoesNotApply(Exception):
    """A DNS record cannot be named by the template."""

    def __init__(self, evidence: str, remedy: str = "Correct the record or config.node_host") -> None:
        super().__init__(evidence)
        cause = "config.node_host cannot be applied to the DNS record"
        self.finding = Finding(cause, Code.DISCOVERY_PARTIAL, remedy, (evidence,))


def apply_node_host(fields: Collection[str], config: Mapping[str, Any], found: Discovery) -> Discovery:
    """Name the nodes by ``config.node_host``, if it is set. Their addresses stay as DNS gave them.

    A record that gets no name of its own is skipped. The discovery is then partial, since the record may be a member's.
    """
    if not config.get("node_host"):
        return found
    (template,) = parse_host_form(config["node_host"])
    nodes: dict[str, Node] = {}
    problems = []
    for node in found.nodes:
        try:
            renamed = _rename_node(fields, config, template, node)
            first = nodes.setdefault(renamed.name, renamed)
            if first is not renamed:
                raise _TemplateDoesNotApply(
                    f"{dns_record_host(fields, first)!r} and {dns_record_host(fields, node)!r} would get the same name",
                    "Use a placeholder whose value differs between them",
                )
        except _TemplateDoesNotApply as error:
            problems.append(error.finding)
    return found.derive(tuple(nodes.values()), problems)


def _rename_node(fields: Collection[str], config: Mapping[str, Any], template: HostTemplate, node: Node) -> Node:
    record = dns_record_host(fields, node)
    try:
        values = dns_placeholder_values(fields, config, node)
    except OptionError as error:
        raise _TemplateDoesNotApply(error.problem) from None
    if template.uses_ip and "ip" not in values:
        raise _TemplateDoesNotApply(
            f"the SRV answer has no address for the target {record!r}",
            "If the answer is too large for UDP, set config.tcp: true. Otherwise use <hostname> in config.node_host",
        )
    host = template.render(values)
    try:
        name = build_node_name("DNS", config["node_basename"], host)
    except OptionError:
        raise _TemplateDoesNotApply(f"{record!r} would get the host {host!r}, which gives an invalid name") from None
    if "hostname" not in fields:
        return node._replace(name=name)
    if node.name.endswith(f"{record}:{node.attributes.get('port')}"):  # one of several etcd members on a target
        name = f"[{name}]:{node.attributes['port']}" if ":" in name else f"{name}:{node.attributes['port']}"
    return node._replace(name=name, attributes={**node.attributes, "hostname": values["hostname"], SRV_TARGET: record})
