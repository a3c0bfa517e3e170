# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Formats results as Prometheus metrics. An unknown value gets no sample, because 0 would be misleading."""

import re
from calendar import timegm
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from operator import itemgetter
from time import strptime
from urllib.parse import quote, unquote

from ...module_utils._drivers.registry import METRICS
from ...module_utils._model.display import Sample
from ...module_utils._model.reasons import VERDICTS
from .kept import NO_DEFINITIONS, Definitions
from .topology_result import ActionRow, TopologyResult, latest_results_by_name

_PREFIX = "selfheal_cluster_"
_SAMPLE = re.compile(rf'^({_PREFIX}(\w+){{topology="((?:[^"\\\n]|\\.)*)".*}} -?\d+)$', re.MULTILINE)
_FILE_COMMENT = re.compile(r"^# topology (\S+) from (\S+)$", re.MULTILINE)
_STATUSES = ("complete", "partial", "failed")
_TIMESTAMP_METRIC = "reading_timestamp_seconds"
_ABSENCE_METRIC = "absent_seconds"
_HELP = {
    "failed": "1 if the run for this topology failed, else 0.",
    "converged": "1 if the cluster needs no change, 0 if a change is outstanding, a node has failed, or if unknown.",
    "verdict": (
        "1 if this is the cluster's health verdict from the last run, else 0. None is 1 if the cluster was not read."
    ),
    "discovery_status": "1 if the last discovery ended with this status, else 0.",
    "nodes": "Nodes in this state. A state that no node has is omitted.",
    "desired_nodes": "Nodes that should be in the cluster.",
    "actual_nodes": "Number of known members: those that responded, plus the peers that they report.",
    "islands": "Number of separate groups of members. More than 1 means that the cluster is split.",
    "tolerated_failures": "Members that can fail before the cluster or its data stops. Negative without a quorum.",
    **METRICS,
    "missing_links": (
        "Missing links between desired nodes. A link is missing if either node responds and does not list the other."
    ),
    "unreachable_nodes": "Nodes that did not respond.",
    "node_down": "1 for each node that did not respond.",
    "planned_nodes": "Nodes that a converge run would connect or prune.",
    "refused_nodes": "Nodes that need to be connected or pruned, but for which the change was refused.",
    "connected_nodes": "Nodes that the last run connected.",
    "pruned_nodes": "Nodes that the last run pruned.",
    "paused": "1 if changes are paused, else 0.",
    "holds": "Steps that did harm, and that runs do not repeat for now.",
    "ok_to_stop": "1 if the member can be stopped safely now, else 0.",
    "maintenance": "1 for each member that is in maintenance.",
    _ABSENCE_METRIC: "Seconds for which a member has been missing from the source.",
    "changed_timestamp_seconds": "Unix time at which a run last changed the cluster.",
    _TIMESTAMP_METRIC: "Unix time at which the cluster was last read.",
}
"""The help text of each metric, in output order."""


def format_metrics(results: Sequence[TopologyResult], definitions: Definitions = NO_DEFINITIONS, old: str = "") -> str:
    """Return the text of a metrics file, with the old samples of the other topologies that still exist."""
    files = {unquote(topology): unquote(file) for topology, file in _FILE_COMMENT.findall(old)}
    names = {_escape_label_value(topology): topology for topology in (*definitions.hosts, *files)}
    read = {one.topology: one for one in latest_results_by_name(results)}
    lines = [(metric, names[label], line) for line, metric, label in _SAMPLE.findall(old) if label in names]
    kept = {name for _metric, name, _line in lines}.difference(read)
    kept = {name for name in kept if definitions.still_exists(name, files.get(name, ""))}
    files = {**{name: files.get(name, "") for name in kept}, **{name: definitions.find_file(name) for name in read}}
    comments = (f"# topology {_quote(name)} from {_quote(file)}\n" for name, file in sorted(files.items()) if file)
    samples = [sample for result in read.values() for sample in topology_samples(result)]
    return "".join(comments) + format_samples(samples, [one for one in lines if one[1] in kept])


def format_samples(samples: Sequence[Sample], kept: Sequence[tuple[str, str, str]] = ()) -> str:
    """:param kept: further samples, each as its metric, its topology and its line."""
    families: dict[str, list[tuple[str, str]]] = defaultdict(list)
    for one in samples:
        line = f"{_PREFIX}{one.metric}{{{_format_labels(one)}}} {one.value}"
        families[one.metric].append((dict(one.labels).get("topology", ""), line))
    for metric, topology, line in kept:
        families[metric].append((topology, line))
    return "".join(_format_metric_family(metric, families[metric]) for metric in _HELP if families[metric])


def without_timestamps(text: str) -> str:
    """Return the metrics without the samples that differ in every run, so that two files can be compared."""
    varying = tuple(f"{_PREFIX}{metric}" for metric in (_TIMESTAMP_METRIC, _ABSENCE_METRIC))
    return "".join(line for line in text.splitlines(keepends=True) if not line.startswith(varying))


def _quote(text: str) -> str:
    return quote(text, errors="backslashreplace")


def _format_metric_family(metric: str, samples: Sequence[tuple[str, str]]) -> str:
    name = f"{_PREFIX}{metric}"
    lines = [f"# HELP {name} {_HELP[metric]}", f"# TYPE {name} gauge"]
    lines += [line for _topology, line in sorted(samples, key=itemgetter(0))]
    return "".join(f"{line}\n" for line in lines)


def _format_labels(sample: Sample) -> str:
    return ",".join(f'{key}="{_escape_label_value(value)}"' for key, value in sample.labels)


def topology_samples(result: TopologyResult) -> Iterator[Sample]:
    topology = ("topology", result.topology)

    def build_sample(metric: str, value: int, *labels: tuple[str, str]) -> Sample:
        return Sample(metric, (topology, *labels), value)

    yield build_sample("failed", int(bool(result.failure)))
    yield build_sample("converged", int(result.data["converged"]))
    if result.verdict in VERDICTS:
        yield from (build_sample("verdict", int(result.verdict == one), ("verdict", one)) for one in VERDICTS)
    if result.data["status"] in _STATUSES:
        yield from (
            build_sample("discovery_status", int(result.data["status"] == one), ("status", one)) for one in _STATUSES
        )
    nodes = result.data["nodes"]
    actions = Counter(one["action"] for one in nodes)
    for state, count in sorted(Counter(one["state"] for one in nodes).items()):
        yield build_sample("nodes", count, ("state", state))
    if result.has_desired_nodes:
        yield build_sample("desired_nodes", len(result.desired))
    if result.missing_links is not None:
        yield build_sample("missing_links", result.missing_links)
    if result.has_queried_members:
        yield build_sample("actual_nodes", len(result.members))
        yield build_sample("islands", len(result.islands))
        if result.table:
            yield build_sample("tolerated_failures", result.table.data["tolerance"])
            yield from (build_sample(one.metric, one.value, *one.labels) for one in result.table.display.samples)
        yield build_sample("unreachable_nodes", len(result.unreachable))
        yield from (build_sample("node_down", 1, ("node", node)) for node in result.unreachable)
        for action in ("connect", "prune"):
            if result.plan is not None:
                yield build_sample("planned_nodes", actions[action], ("action", action))
            yield build_sample("refused_nodes", _count_nodes(result.refused, action), ("action", action))
        if (seconds := _parse_timestamp(result.data["time"])) is not None:
            yield build_sample(_TIMESTAMP_METRIC, seconds)
            for node, time in result.memory["missing"].items():
                yield build_sample(
                    _ABSENCE_METRIC, max(0, seconds - (_parse_timestamp(time) or seconds)), ("node", node)
                )
    for node, answer in result.data["ok_to_stop"].items():
        yield build_sample("ok_to_stop", int(answer["ok"]), ("node", node))
        if answer["maintenance_until"]:
            yield build_sample("maintenance", 1, ("node", node))
    if "memory" in result.returned:
        yield build_sample("paused", int(bool(result.memory["paused"])))
        yield build_sample("holds", len(result.memory["holds"]))
    if (changed := _parse_timestamp(result.memory["changed"] or "")) is not None:
        yield build_sample("changed_timestamp_seconds", changed)
    for key, action in (("connected", "connect"), ("pruned", "prune")):
        if key in result.returned:
            yield build_sample(f"{key}_nodes", actions[action])


def _count_nodes(lines: Sequence[ActionRow], action: str) -> int:
    return len({line.node for line in lines if line.action == action})


def _parse_timestamp(time: str) -> int | None:
    try:
        return timegm(strptime(time, "%Y-%m-%dT%H:%M:%SZ"))
    except ValueError:
        return None


def _escape_label_value(value: str) -> str:
    return value.replace("\\", "\\\\").replace('"', '\\"').replace("\n", "\\n")
