# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The option ``extra_sources``: its validation, and what the state, the loop and the schedule make of it."""

import asyncio
import re

import pytest
import yaml
from ansible.errors import AnsibleActionFail
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._io.run_context import read_run_context
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.source_reader import SourceReader
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.digests import (
    hash_topology,
    hash_topology_on_any_controller,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.registry import discover
from ansible_collections.selfheal.cluster.plugins.plugin_utils._events.source import emit_events
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.cluster_file import check_keys
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.source_options import (
    PluginError,
    source_cache_digest,
    without_secrets,
)
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.finder import find_project
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.kubernetes_objects import (
    parse_topologies,
    required_rbac_rules,
)
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.project import Controller
from ansible_collections.selfheal.cluster.plugins.plugin_utils._task_files.options import (
    next_step_from_options,
)

WEB = {"strategy": "static", "config": {"nodes": ["127.0.0.1"], "node_basename": "web"}}
WORKER = {"strategy": "static", "config": {"nodes": ["127.0.0.2"], "node_basename": "worker"}}


def pods(**config):
    return {"strategy": "kubernetes", "config": {"lookup": "pods", "selector": "a=b", "node_basename": "a", **config}}


def with_extra(*sources, **options):
    return {**WEB, "extra_sources": list(sources), **options}


def cluster_file(options):
    return yaml.safe_dump({"plugin": "selfheal.cluster.nodes", "topologies": {"chat": options}})


@pytest.mark.parametrize(
    ("options", "message"),
    [
        (with_extra({"strategy": "dns"}), "extra_sources[0].config.query: is required"),
        (with_extra(WORKER, pods(node_basename=None)), "extra_sources[1].config.node_basename: is required"),
        (pods(allow_empty=True), "config.allow_empty: has no effect without extra_sources"),
        ({"strategy": "dns", "config": {"query": "['a.test']"}}, "config.query: must be one name"),
        ({"strategy": "kubernetes_dns", "config": {"service": "a,b"}}, "config.service: must be one name"),
        (
            with_extra(pods(namespace="b"), **pods(), driver_config={"transport": "port_forward"}),
            "extra_sources[0].config.namespace: must be the same",
        ),
        *(
            (with_extra(WORKER, driver=driver), f"extra_sources: is not supported by driver '{driver}'")
            for driver in ("etcd", "rabbitmq", "redis_cluster", "ejabberd")
        ),
    ],
)
def test_invalid_option_is_named(options, message):
    with pytest.raises(OptionError, match=f"^{re.escape(message)}"):
        parse_topology(options)


@pytest.mark.parametrize(
    ("extra", "message"),
    [
        (WORKER, "extra_sources: must be a list"),
        (["dns"], "extra_sources: must be a list"),
        ([None], "extra_sources: must be a list"),
        ([{"config": {}}], "extra_sources[0].strategy: is required"),
        ([{"strategy": "dsn"}], "extra_sources[0].strategy: 'dsn' is unknown"),
        ([{**WORKER, "allow_empty": True}], "did you mean extra_sources[0].config.allow_empty?"),
        ([pods(query="a")], "extra_sources[0].config.query: is not an option of 'kubernetes'"),
    ],
)
def test_mistake_in_a_cluster_file_is_named(extra, message):
    with pytest.raises(PluginError, match=re.escape(message)):
        check_keys("chat", {**WEB, "extra_sources": extra})


def test_task_files_take_one_source():
    with pytest.raises(AnsibleActionFail, match="extra_sources: is not supported by task files"):
        next_step_from_options(read_run_context(), [], **with_extra(WORKER))


def test_new_source_keeps_the_directory_but_not_the_timers_or_the_cache():
    before, after = parse_topology(WEB), parse_topology(with_extra(WORKER))
    assert hash_topology(before) == hash_topology(after)
    assert hash_topology_on_any_controller(before) != hash_topology_on_any_controller(after)
    assert len({source_cache_digest("chat", without_secrets(one)) for one in (WEB, with_extra(WORKER))}) == 2


def test_advice_on_a_name_is_for_the_source_that_lists_the_node():
    source = parse_topology(with_extra(WORKER)).source
    advice = source.advise_on_name(discover(source).nodes[1], "job@127.0.0.2")
    assert advice == "in extra_sources[0] (static), set config.node_basename: job"


def test_option_error_after_a_good_poll_fails_only_its_source():
    async def poll(source, attempt):
        if attempt and source.prefix:
            raise OptionError("config.kubeconfig", "is missing")
        return Discovery.complete([Node("web@host")])

    reader = SourceReader(parse_topology(with_extra(WORKER)).source, poll)
    with pytest.raises(OptionError):
        asyncio.run(reader.read(1))
    assert [asyncio.run(reader.read(attempt)).status for attempt in (0, 1)] == ["complete", "partial"]


def test_event_source_reports_the_nodes_of_all_sources():
    async def first_event():
        queue = asyncio.Queue()
        task = asyncio.ensure_future(emit_events(queue, {"topologies": {"chat": with_extra(WORKER)}}))
        event = await asyncio.wait_for(queue.get(), 60)
        task.cancel()
        return event

    assert asyncio.run(first_event())["desired"] == ["web@127.0.0.1", "worker@127.0.0.2"]


def test_schedule_gets_the_permissions_of_each_source():
    files = parse_topologies({"a.yml": cluster_file(with_extra(pods(namespace="a"), pods(namespace="b")))})
    rules = [{"apiGroups": [""], "resources": ["pods"], "verbs": ["list", "watch"]}]
    assert required_rbac_rules(files, "ops", True, "auto") == {"a": rules, "b": rules}
    with pytest.raises(PluginError, match="extra_sources: is a template"):
        required_rbac_rules({"a.yml": {"chat": with_extra("{{ other }}")}}, "ops", True, "auto")


@pytest.mark.parametrize(
    "source", [pods(api_key="s3cret"), {"strategy": "command", "config": {"argv": ["a", "--token=s3cret"]}}]
)
def test_schedule_stores_no_secret_in_a_config_map(source):
    with pytest.raises(PluginError, match=r"extra_sources.*plain-text secret"):
        parse_topologies({"a.yml": cluster_file(with_extra(source))})


def test_schedule_installs_the_files_of_each_source(tmp_path):
    (tmp_path / "hosts.ini").write_text("127.0.0.1\n")
    file = tmp_path / "a.cluster.yml"
    file.write_text(cluster_file(with_extra({"strategy": "inventory", "config": {"sources": ["hosts.ini"]}})))
    assert list(find_project([str(file)], [], Controller(str(tmp_path))).files) == ["a.cluster.yml", "hosts.ini"]
