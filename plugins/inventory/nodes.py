# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The inventory plugin that adds the topologies in a file, and a host for each node that it discovers."""

DOCUMENTATION = r"""
name: nodes
short_description: Topologies and their discovered nodes
version_added: 1.0.0
author:
  - The selfheal.cluster maintainers (@selfheal)
description:
  - Reads a cluster file, such as C(app.cluster.yml), which defines your topologies (clusters) once. Pass it with C(-i).
    The collection's playbooks then heal these topologies, and its modules and lookup find them by name.
  - Beside other inventories, and in an import into AWX, the file is only data. It adds no host and queries nothing.
    It may lie in your inventory's directory, unless AWX imports that directory as one source.
  - As the only source, or with O(discover=true), it is a dynamic inventory. Each node is then a host in the group
    C(cluster_<topology>), with the variables C(node_name), C(node_address), C(node_port) (the cluster's port, or
    none), C(node_state) and C(node_attributes).
  - A node that matches one of your machines by name or address is that host, with its own variables and connection.
    Any other node is named C(<topology>.<node name>), and C(ansible_host) is its address.
extends_documentation_fragment:
  - ansible.builtin.constructed
  - ansible.builtin.inventory_cache
options:
  plugin:
    description: The name of this plugin, V(selfheal.cluster.nodes).
    type: str
    required: true
    choices: [selfheal.cluster.nodes]
  topologies:
    description:
      - The options of each topology, keyed by topology name.
      - The options of M(selfheal.cluster.membership) that can be set here are C(strategy), C(config),
        C(extra_sources), C(driver), C(driver_config), C(connect), C(disconnect), C(list_nodes), C(policy),
        C(max_rounds), C(fail_on), C(full), C(duration), C(interval), C(watch), C(events_file), C(memory),
        C(paused_until) and C(lock_timeout).
      - The role P(selfheal.cluster.converge#role) adds C(on_event), C(event_timeout),
        C(on_join), C(on_leave), C(on_verdict), C(on_awaiting_start),
        C(start_timeout), C(list_nodes_tasks), C(connect_tasks), C(disconnect_tasks), C(facts) and C(own_variables), and
        documents them with the prefix C(topology_).
      - C(vars_from) names an inventory group, such as V(web), whose variables the topology's templates can use,
        including those of its parents and of C(all). Variables of single hosts are never used. The group is read from
        C(config.sources) with the strategy C(inventory), and otherwise from the inventories of the run. No value is
        stored in the inventory.
      - The path of a task file is relative to the directory of the inventory file.
      - The templates in C(strategy), C(config) and C(extra_sources) are resolved when the nodes are discovered. They
        can use extra variables, lookups and the variables of C(vars_from).
    type: dict
    required: true
  discover:
    description:
      - Whether the nodes become hosts. By default they do if the run has only cluster files, or if you set
        O(hostnames), O(pod_hosts=true) or O(topology_hosts=false).
    type: bool
    env:
      - name: SELFHEAL_CLUSTER_DISCOVER
  hostnames:
    description:
      - Expressions that name a node's host, such as V(node_address) or V(node_name.split('@'\) | last). The first
        one that is defined and not empty is used.
      - If your inventory has a host of that name, the node is that host, with its variables and its connection. The
        plugin then sets no C(ansible_) variable, except through O(compose), and no C(node_) variable that you have set.
      - If a node gets no name, or two nodes get the same name, that is an error, and no node of the topology becomes a
        host. The option cannot be combined with O(pod_hosts).
    type: list
    elements: str
    default: []
  pod_hosts:
    description:
      - Whether tasks run inside the pods that the strategy C(kubernetes) lists. Each running pod is then a host
        C(<topology>.<namespace>.<pod>) with the connection C(kubernetes.core.kubectl), in the cluster that listed it.
      - The login must be a kubeconfig, or the service account of the pod in which Ansible runs.
    type: bool
    default: false
  topology_hosts:
    description:
      - Whether each topology is a host in the groups C(topologies) and C(all), whose tasks run on the controller. By
        default it is one only if all playbooks on the command line are this collection's, which need that host.
      - Set V(false) in a file that is only an inventory. Tasks and the role still find its topologies by name.
      - With V(false) and O(pod_hosts=true), C(config.namespace) may be V(*) for all namespaces.
    type: bool
  filters:
    description:
      - Which discovered nodes become hosts. The first entry whose condition is true decides. If none is true, the node
        becomes a host.
      - Each entry is a dictionary with one key, C(include) or C(exclude), and a condition on the host's variables.
    type: list
    elements: dict
    default: []
notes:
  - The file name must end in C(.yml) or C(.yaml). If the whole file is encrypted with Ansible Vault, the name must end
    in C(cluster.yml) or C(cluster.yaml). A top-level key that begins with C(x-) is ignored, and can hold anchors.
  - Each option of a topology is a variable of its host with the prefix C(topology_), such as C(topology_strategy).
    C(topology_file) is the path of the file, and C(topology_directory) is its directory.
  - In default host names, colons (as in IPv6 addresses) become dashes and brackets are dropped, because they have a
    special meaning in host patterns. Files in C(host_vars) apply under either spelling, and the one with dashes wins. A
    node is skipped and reported as an error if its default name is already in use.
  - A topology cannot have the name of another inventory's host, unless that host is in the group C(topologies).
  - C(ansible-inventory --export), with which AWX imports, has the topologies' hosts if
    E(SELFHEAL_CLUSTER_DISCOVER=false) is set.
  - If the file adds hosts, the inventories that follow it are read twice, so pass it last.
  - If a condition in O(filters) raises an error for one node, or O(strict=true) finds an error in one node, no node of
    that topology becomes a host. A O(keyed_groups) key that is a number or a boolean is converted to text.
  - It is an error if two files define the same topology, if a key is set twice with different values, or if an option
    is indented too little or too much.
  - A topology that is invalid, or whose discovery fails, does not affect other
    topologies. Each problem is printed as an error after the file is read, and a task that uses an invalid topology
    fails with the reason. A topology without nodes has no group. To abort every run, set
    E(ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED=true).
  - A secret that is a template in the file stays a template in the host's variables. A secret in plain text, or in a
    file that is encrypted with Ansible Vault, is read from the file when a task needs it. Discovered data is never
    evaluated as a template.
  - The cache holds only the nodes of complete discoveries, and never a secret. The source of a cached topology is not
    queried. A topology is discovered again if the options of a source change, or if its kubeconfig or environment
    selects a different API server, context or namespace.
seealso:
  - module: selfheal.cluster.membership
  - module: selfheal.cluster.nodes_info
"""

EXAMPLES = r"""
# app.cluster.yml
plugin: selfheal.cluster.nodes
topologies:
  chat:
    strategy: kubernetes
    config:
      namespace: prod
      service_name: chat
      node_basename: chat
    driver_config:
      cookie: "{{ lookup('ansible.builtin.env', 'CHAT_COOKIE') }}"
    policy:
      max_prune: "34%"

---
# prod.cluster.yml, beside your inventory, whose group web has the variable chat_cookie
# ansible-playbook -i inventory -i prod.cluster.yml selfheal.cluster.status
plugin: selfheal.cluster.nodes
topologies:
  chat:
    strategy: dns
    config:
      query: chat.example.net
      node_basename: chat
    vars_from: web
    driver_config:
      cookie: "{{ chat_cookie }}"

---
# shop.cluster.yml, which names the hosts by their addresses, and leaves out terminating nodes
plugin: selfheal.cluster.nodes
topologies:
  shop:
    strategy: dns
    config:
      query: shop.example.net
      node_basename: shop
hostnames:
  - node_address
filters:
  - exclude: node_state == 'terminating'
keyed_groups:
  - key: node_state
    prefix: state
compose:
  ansible_user: "'deploy'"
"""

import gc
import os
from collections.abc import Callable, Mapping, MutableMapping
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress
from functools import cache
from typing import Any
from weakref import WeakKeyDictionary, WeakSet

from ansible import context
from ansible.errors import AnsibleError, AnsibleParserError, AnsibleUndefinedVariable
from ansible.inventory.data import InventoryData
from ansible.inventory.group import Group
from ansible.inventory.host import Host
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.inventory import BaseInventoryPlugin, Cacheable, Constructable
from ansible.template import trust_as_template
from ansible.utils.display import Display

from ..module_utils._config.topology import discovery_options_with_defaults
from ..module_utils._io.run_context import SCHEDULE_VARIABLE
from ..module_utils._model.nodes import COMPLETE, Discovery
from ..module_utils._model.options import Source
from ..module_utils._strategies.common.programs import NESTED_PROBLEM, NESTED_VARIABLE
from ..plugin_utils._inventory.cluster_file import (
    RESERVED_NAMES,
    TOPOLOGIES,
    VARS_FROM,
    check_defined_in_one_file,
    check_filters,
    check_keys,
    check_top_level_keys,
    check_topology_name,
    group_name,
    host_name,
    host_vars,
    invalid_topology_vars,
)
from ..plugin_utils._inventory.controller_paths import with_controller_paths
from ..plugin_utils._inventory.group_variables import keep_run_inventory
from ..plugin_utils._inventory.machines import DISCOVERED_VARIABLE
from ..plugin_utils._inventory.misplaced_options import find_slips
from ..plugin_utils._inventory.other_inventories import IS_READING_GROUPS, OtherInventories
from ..plugin_utils._inventory.placement import Placement
from ..plugin_utils._inventory.playbooks import needs_topology_hosts
from ..plugin_utils._inventory.problems import InventoryProblems
from ..plugin_utils._inventory.raw_text import is_cluster_file, parse_cluster_file
from ..plugin_utils._inventory.source_options import (
    LocatedError,
    PluginError,
    check_discovery,
    export_nodes_and_warn,
    poll_source,
    resolve_secrets,
    source_cache_digest,
    validate_source,
    without_secrets,
)
from ..plugin_utils._inventory.task_files import check_task_files
from ..plugin_utils._inventory.undo import Undo
from ..plugin_utils._inventory.unread_files import find_unread_files, name_stand_in
from ..plugin_utils._inventory.vars_from import TopologyTemplates, deferred_host_vars, keep_topologies
lazy from ..plugin_utils._inventory.named_hosts import NamedHosts  # most runs add no node
lazy from ..plugin_utils._inventory.pod_hosts import CONTAINER, CONTAINER_VARIABLE, describe_login, list_pod_hosts

type _Nodes = list[dict[str, Any]]
_MAX_CONCURRENT_DISCOVERIES = 8
_DISCOVER_VARIABLE = "SELFHEAL_CLUSTER_DISCOVER"
_OPTIONS_FOR_NODES = ("compose", "filters", "groups", "keyed_groups")
_KEYED_GROUP_VARIABLE = trust_as_template("__keyed_group")
_LOCAL_TMP_OF_SCHEDULE = trust_as_template(
    f"{{{{ {os.environ.get('ANSIBLE_LOCAL_TEMP') or '$HOME/.ansible/tmp'!r} "
    "if ansible_connection | default('') in ('local', 'ansible.builtin.local') else omit }}"
)
"""A schedule may not be able to write to the project's ``remote_tmp``, which other hosts still use.

It is a variable of the group ``all``, because the implicit localhost is in no other group.
"""
_SEARCHED: WeakSet[Any] = WeakSet()
"""The inventories whose sources have been searched for unread cluster files."""
_FILES_BY_INVENTORY: MutableMapping[Any, dict[str, dict[str, str]]] = WeakKeyDictionary()
"""For each inventory, the files that define each topology. It is global because a plugin instance reads only one file.
"""


class InventoryModule(BaseInventoryPlugin, Constructable, Cacheable):
    NAME = "selfheal.cluster.nodes"
    # Ansible's parse() sets these attributes before they are used.
    inventory: InventoryData
    loader: DataLoader
    templar: Any

    def verify_file(self, path: str) -> bool:
        return super().verify_file(path) and is_cluster_file(path)

    def parse(self, inventory: Any, loader: Any, path: str, cache: bool = True) -> None:
        super().parse(inventory, loader, path)
        if IS_READING_GROUPS.get():
            return
        if os.environ.get(NESTED_VARIABLE):
            if os.path.abspath(path) in map(os.path.abspath, context.CLIARGS.get("inventory") or ()):
                raise AnsibleParserError(f"{path}: {NESTED_PROBLEM}")
            return  # it only lies in the directory that the source lists
        if os.environ.get(SCHEDULE_VARIABLE) and "ansible_remote_tmp" not in self.inventory.groups["all"].get_vars():
            self.inventory.set_variable("all", "ansible_remote_tmp", _LOCAL_TMP_OF_SCHEDULE)
        if any(os.path.realpath(path) in files for files in _FILES_BY_INVENTORY.get(self.inventory, {}).values()):
            return  # it is named beside the directory that has it
        self._path, self._problems = path, InventoryProblems(path)
        self._others = OtherInventories(self.inventory, loader, path)
        self._variables: dict[str, Mapping[str, Any]] = {}
        unread = {}
        try:
            self._read_cluster_file(path, cache)
        except (PluginError, AnsibleError) as error:
            self._problems.add_error(problem := self._problems.format_with_location(error))
            unread = {} if self._variables else {path: problem}
        if self._others.cluster_files and needs_topology_hosts():
            self._add_stand_ins(unread)
        _freeze_loaded_objects()
        self._problems.print_errors()

    def _add_stand_ins(self, unread: Mapping[str, str]) -> None:
        """Make the collection's playbooks fail for each unread cluster file, and still work on the other files."""
        if self.inventory not in _SEARCHED:
            _SEARCHED.add(self.inventory)
            unread = {**unread, **dict(find_unread_files(self.loader, self._others.cluster_files))}
        for path, problem in unread.items():
            Placement(self.inventory, self._others, path).add_hosts(
                {name_stand_in(path): invalid_topology_vars(problem)}
            )

    def _read_cluster_file(self, path: str, cache: bool) -> None:
        text, (document, root) = parse_cluster_file(self.loader, path)
        if isinstance(document, Mapping) and document.get("plugin") == self.NAME:
            # Ansible's own validation would report a misspelt key as a missing option.
            check_top_level_keys(document, self.option_definitions)
        self._slips = find_slips(path, text, root, self.option_definitions)
        self._read_config_data(path)
        check_filters(self.get_option("filters"))
        if self.get_option("hostnames") and self.get_option("pod_hosts"):
            raise PluginError(
                "hostnames: cannot be combined with pod_hosts, which could send the tasks for one of your hosts to a "
                "pod. Remove one of them",
                "hostnames",
            )
        keep_topologies(path, self.get_option("topologies"))
        keep_run_inventory(self.inventory, self._others.files)
        has_hosts, has_nodes = self._choose_hosts()
        self._warn_of_groups(has_hosts or has_nodes)
        topologies = self._add_topologies(path, has_hosts)
        if has_nodes:
            self._named_hosts = NamedHosts(self.inventory, self._others, self.templar)
            nodes_by_topology = self._fetch_nodes(topologies, path, cache)
            for topology in filter(nodes_by_topology.__contains__, topologies):  # in the order of the file
                self._call_and_collect_errors(topology, self._add_nodes, topology, nodes_by_topology[topology])
        elif self.get_option("discover") is None and (unused := next(filter(self.get_option, _OPTIONS_FOR_NODES), "")):
            raise PluginError(
                f"{unused}: has no effect, because beside other inventories a cluster file lists no nodes. To get the "
                "nodes as hosts, add the line 'discover: true'",
                unused,
            )

    def _choose_hosts(self) -> tuple[bool, bool]:
        """Return whether the topologies become hosts, and whether the nodes do."""
        has_hosts, has_nodes = self.get_option("topology_hosts"), self.get_option("discover")
        # AWX imports each source alone, with --export, and its inventory may have others.
        is_export = bool(context.CLIARGS.get("export"))
        if has_nodes is None:
            is_requested = self.get_option("hostnames") or self.get_option("pod_hosts") or has_hosts is False
            has_nodes = is_requested or not (self._others.files or is_export)
        if has_hosts is None:
            is_for_schedule = os.environ.get(_DISCOVER_VARIABLE, "").lower() in ("false", "no", "off", "0")
            has_hosts = needs_topology_hosts() or (is_export and is_for_schedule)
        return bool(has_hosts), bool(has_nodes)

    def _warn_of_groups(self, adds_hosts: bool) -> None:
        """Warn of groups that have other hosts than the user probably expects."""
        topologies = self.get_option("topologies")
        if not adds_hosts and self.get_option("discover") is None:
            for group in self._others.list_declared(group_name(str(name)) for name in topologies):
                if not any(one.get_hosts() for one in self._others.find_groups(group)):
                    advice = "To fill it with the nodes, add the line 'discover: true'"
                    Display().warning(f"the group {group} of your inventory stays empty. {advice} ({self._path})")
        if needs_topology_hosts():
            for warning in check_task_files(topologies, self._vars or {}, os.path.dirname(self._path)):
                Display().warning(f"{warning} ({self._path})")

    def _call_and_collect_errors(self, topology: str, function: Callable[..., Any], *args: Any) -> Any:
        """Call the function and record its error instead of raising, so that the other topologies are still read."""
        try:
            return function(*args)
        except PluginError as error:
            self._problems.add_error(self._problems.format_with_location(error, topology))
        except AnsibleError as error:
            self._problems.add_error(f"topology {topology!r}: {self._problems.format_with_location(error, topology)}")
        return None

    def _add_topologies(self, path: str, has_hosts: bool) -> dict[str, Mapping[str, Any]]:
        """Add each topology, and return the options of the valid ones."""
        groups: dict[str, str] = {}
        valid = {}
        for topology, options in self.get_option("topologies").items():
            if self._call_and_collect_errors(topology, self._read_topology, path, topology, options, has_hosts):
                if groups.setdefault(group_name(topology), topology) == topology:
                    valid[topology] = options
                else:
                    other = groups[group_name(topology)]
                    self._problems.add_error(
                        f"topology {topology!r}: its group name clashes with {other!r}, because both topology names "
                        "map to the same inventory group. Rename one of the two topologies."
                    )
        placement = Placement(self.inventory, self._others, path)
        if has_hosts:
            placement.add_hosts(self._variables)
        else:
            for topology, variables in self._variables.items():
                placement.add_data(topology, variables, may_have_host=self.get_option("topology_hosts") is None)
        return valid

    def _read_topology(self, path: str, topology: str, options: Any, has_host: bool) -> bool:
        """Determine a topology's variables, and return whether it is valid."""
        check_topology_name(topology)
        try:
            self._check_topology(path, topology, options)
        except PluginError as error:
            problem = self._problems.format_with_location(error, topology)
            self._problems.add_error(problem, reported_on_use=has_host)
            self._variables[topology] = invalid_topology_vars(problem)
            return False
        variables = host_vars(path, topology, options, self.templar.is_template)
        if options.get(VARS_FROM):
            variables = deferred_host_vars(variables, options, self.templar.is_template)
        self._variables[topology] = variables
        return True

    def _check_topology(self, path: str, topology: str, options: Any) -> None:
        check_defined_in_one_file(topology, self._register_topology_file(topology, path))
        check_keys(topology, options)
        if topology in self._slips:
            raise LocatedError(self._slips[topology])

    def _register_topology_file(self, topology: str, path: str) -> list[str]:
        """Record that a file defines the topology, and return all inventory files that define it so far."""
        files = _FILES_BY_INVENTORY.setdefault(self.inventory, {}).setdefault(topology, {})
        files.setdefault(os.path.realpath(path), path)
        return list(files.values())

    def _fetch_nodes(
        self, topologies: Mapping[str, Mapping[str, Any]], path: str, cache: bool
    ) -> dict[str, list[dict[str, Any]]]:
        """Return the nodes of each topology, from the cache or else by querying the sources concurrently."""
        use_cache = self.get_option("cache")
        keys: dict[str, str | None] = {}
        nodes_by_topology: dict[str, list[dict[str, Any]]] = {}
        with ThreadPoolExecutor(_MAX_CONCURRENT_DISCOVERIES) as pool:
            futures = {}
            for topology, options in topologies.items():
                key = (
                    self._call_and_collect_errors(topology, self._cache_key, path, topology, options)
                    if use_cache
                    else None
                )
                if key and cache and key in self._cache:
                    nodes_by_topology[topology] = self._cache[key]["nodes"]
                elif source := self._call_and_collect_errors(topology, self._build_source, topology, options):
                    keys[topology] = key
                    futures[topology] = source, pool.submit(self._poll, source)
        for topology, (source, poll) in futures.items():
            if found := self._call_and_collect_errors(topology, self._check_poll, source, poll, topologies[topology]):
                nodes_by_topology[topology], is_complete = found
                if (key := keys[topology]) and is_complete:
                    self._cache[key] = {"nodes": nodes_by_topology[topology]}
        return nodes_by_topology

    def _poll(self, source: Source) -> Discovery | _Nodes:
        if self.get_option("pod_hosts") and any(one.strategy == "kubernetes" for one in source.parts):
            return list_pod_hosts(source, allows_all_namespaces=self.get_option("topology_hosts") is False)
        return poll_source(source)

    def _check_poll(
        self, source: Source, poll: Future[Discovery | _Nodes], options: Mapping[str, Any]
    ) -> tuple[_Nodes, bool]:
        """Return the nodes, and whether their list is complete."""
        found = poll.result()
        if not isinstance(found, Discovery):
            return found, True
        discovery = check_discovery(source, found, lambda: self._resolve_secrets(source.topology, options))
        return export_nodes_and_warn(source.topology, discovery), discovery.status == COMPLETE

    def _resolve_secrets(self, topology: str, options: Mapping[str, Any]) -> set[str]:
        """Return the topology's secrets from its file, from inventory variables, and from extra vars."""
        variables = dict(self._variables[topology])
        for entity in (
            self.inventory.groups["all"],
            self.inventory.groups.get(TOPOLOGIES) or Group(TOPOLOGIES),
            *(self._others.find_hosts(topology) or [Host(topology)]),
        ):
            for layer in (entity.vars, *self._others.read_variable_files(entity)):
                variables.update(layer)
        variables.update(self._run_variables())
        self.templar.available_variables = variables
        return resolve_secrets({**variables, **options}, self.templar.template)

    def _cache_key(self, path: str, topology: str, options: Mapping[str, Any]) -> str:
        """Return the topology's cache key. Secrets are not part of the key and are not resolved."""
        public = {**without_secrets(options), VARS_FROM: options.get(VARS_FROM)}
        params = without_secrets(self._templated_source_params(topology, public))
        has_login = self.get_option("pod_hosts") and params["strategy"] == "kubernetes"
        login = describe_login(self._build_source(topology, options)) if has_login else ""
        return f"{self.get_cache_key(path)}_{source_cache_digest(topology, params)}{login}"

    def _build_source(self, topology: str, options: Mapping[str, Any]) -> Source:
        params = self._templated_source_params(topology, options)
        return validate_source(topology, with_controller_paths(params, os.path.dirname(self._path)))

    def _run_variables(self) -> dict[str, Any]:
        return {"ansible_inventory_sources": context.CLIARGS.get("inventory"), **(self._vars or {})}

    def _templated_source_params(self, topology: str, options: Mapping[str, Any]) -> dict[str, Any]:
        self.templar.available_variables = self._run_variables()
        values = TopologyTemplates(options, self._path, self.loader, self.templar).resolve_source_options(topology)
        return discovery_options_with_defaults({**options, **values})

    def _add_nodes(self, topology: str, nodes: list[dict[str, Any]]) -> None:
        group = group_name(topology)
        if self._others.find_hosts(group) or group in self._variables:
            raise PluginError(
                f"topology {topology!r}: its group {group!r} has the same name as a host. "
                "Rename the topology or the host."
            )
        if any(one.get_hosts() for one in self._others.find_groups(group)):
            raise PluginError(
                f"topology {topology!r}: your inventory already has the group {group!r}, so no node was added to it. "
                "Rename the topology or your group."
            )
        self._undo = Undo(self.inventory)
        try:
            listed = [{f"node_{key}": value for key, value in {"port": None, **node}.items()} for node in nodes]
            listed = list(filter(self._passes_filters, listed))
            if self.get_option("hostnames"):
                self._add_named_nodes(topology, group, listed)
                return
            machines = self._named_hosts.match_machines([one for one in listed if "node_connection" not in one])
            for variables in listed:
                if machine := machines.get(str(variables["node_name"])):
                    self._add_machine(topology, machine, variables)
                else:
                    self._add_node(topology, group, variables)
        except AnsibleError as error:
            # A play on only some of the nodes would look like a play on the whole cluster.
            self._undo.restore()
            raise PluginError(
                f"topology {topology!r}: {error}; no node of this topology was added to the inventory"
            ) from None

    def _passes_filters(self, variables: Mapping[str, Any]) -> bool:
        self.templar.available_variables = variables
        for entry in self.get_option("filters"):
            ((decision, condition),) = entry.items()
            if self.templar.evaluate_conditional(condition):
                return bool(decision == "include")
        return True

    def _check_host_name_unused(self, topology: str, label: str, node: str) -> bool:
        """Check that the node's host name is unused, and return True.

        :raises PluginError: this file or another inventory already uses the name.
        """
        name = host_name(topology, label)
        known = self.inventory.hosts.get(name)
        is_taken = name in RESERVED_NAMES or name in self.inventory.groups or name in self._variables
        if is_taken or (known and known.vars.get("node_name") != node):
            other = known.vars.get("node_name") if known else None
            owner = f"node {other!r}" if other else "a group or another host"
            raise PluginError(
                f"topology {topology!r}: node {node!r} is skipped, because its host name {name!r} is already used by"
                f" {owner}. Rename the topology."
            )
        return True

    def _add_node(self, topology: str, group: str, variables: dict[str, Any]) -> None:
        """Add a host with the default name, and with the variables that connect to the node."""
        label = variables["node_name"]
        if connection := variables.pop("node_connection", {}):
            label = f"{variables['node_attributes']['namespace']}.{variables['node_attributes']['pod_name']}"
        if not self._call_and_collect_errors(
            topology, self._check_host_name_unused, topology, label, variables["node_name"]
        ):
            return
        name = host_name(topology, label)
        self._undo.remember_host(name)
        host = self.inventory.hosts[self.inventory.add_host(name, self.inventory.add_group(group))]
        if connection and CONTAINER_VARIABLE not in self.inventory.groups[group].get_vars():
            self.inventory.set_variable(group, CONTAINER_VARIABLE, CONTAINER)
        _set_vars(host, {**variables, DISCOVERED_VARIABLE: True, **connection})
        if variables["node_address"]:
            host.set_variable("ansible_host", variables["node_address"])
        self._construct(topology, host.name, {}, self.get_option("compose"))
        for layer in self._others.read_variable_files(Host(f"{topology}.{label}")) if ":" in label else ():
            _set_vars(host, layer)

    def _add_machine(self, topology: str, name: str, variables: dict[str, Any]) -> None:
        """Add the user's host on which a node runs. It keeps its connection and its variables."""
        own = self._named_hosts.list_own_variables(name)
        compose = {
            key: one
            for key, one in self.get_option("compose").items()
            if not (key.startswith("ansible_") or key in own)
        }
        self._undo.remember_host(name)
        self._named_hosts.add(name, group_name(topology), variables)
        self._construct(topology, name, variables, compose)

    def _add_named_nodes(self, topology: str, group: str, nodes: _Nodes) -> None:
        """Add the nodes under the names that ``hostnames`` gives them, once all names are known to be usable."""
        chosen: dict[str, dict[str, Any]] = {}
        for variables in nodes:
            name, node = self._evaluate_hostnames(variables), variables["node_name"]
            if chosen.setdefault(name, variables) is not variables:
                raise AnsibleError(
                    f"hostnames: the nodes {chosen[name]['node_name']} and {node} both get the name {name!r}"
                )
            self._named_hosts.check_name(name, node, _FILES_BY_INVENTORY[self.inventory])
        for name, variables in chosen.items():
            self._undo.remember_host(name)
            self._named_hosts.add(name, group, variables)
            self._construct(topology, name, variables, self.get_option("compose"))

    def _evaluate_hostnames(self, variables: Mapping[str, Any]) -> str:
        """Return the first value that is defined and not empty."""
        for expression in self.get_option("hostnames"):
            with suppress(AnsibleUndefinedVariable):
                if (name := self._compose(expression, variables)) not in (None, ""):
                    return str(name)
        raise AnsibleError(
            f"hostnames: no entry gives a name to the node {variables['node_name']}. The entries can use "
            f"{', '.join(variables)}"
        )

    def _construct(self, topology: str, name: str, of_node: dict[str, Any], compose: Mapping[str, Any]) -> None:
        """Apply the options ``compose``, ``groups`` and ``keyed_groups``.

        :param of_node: the variables of the node that the host may lack.
        """
        host = self.inventory.hosts[name]
        strict = self.get_option("strict")
        self._set_composite_vars(compose, of_node | host.get_vars(), name, strict=strict)
        self._add_host_to_composed_groups(self.get_option("groups"), of_node | host.get_vars(), name, strict=strict)
        for entry in self.get_option("keyed_groups"):
            try:
                self._add_to_keyed_group(entry, of_node | host.get_vars(), name, strict)
            except AnsibleError as error:
                if strict:
                    raise
                key = entry.get("key") if isinstance(entry, Mapping) else entry
                self._problems.add_error(f"topology {topology!r}: keyed_groups: key {str(key)!r}: {error}")

    def _add_to_keyed_group(self, entry: Any, variables: Mapping[str, Any], host: str, strict: bool) -> None:
        """Add the host to a group from ``keyed_groups``.

        A key that is a number or a boolean is converted to text, because Ansible would create no group for it.
        """
        try:
            value = self._compose(entry["key"], variables)
        except Exception:  # Ansible decides below whether this is an error
            value = None
        if isinstance(value, (bool, int, float)):
            entry, variables = {**entry, "key": _KEYED_GROUP_VARIABLE}, {**variables, _KEYED_GROUP_VARIABLE: str(value)}
        self._add_host_to_keyed_groups([entry], variables, host, strict=strict)


@cache
def _freeze_loaded_objects() -> None:
    """Exempt the loaded code and inventory from garbage collection, which takes a tenth of a short run, mostly at exit.

    Frozen objects are never finalized, so this happens only once, and before Ansible has loaded a play or a callback.
    """
    gc.freeze()


def _set_vars(host: Host, variables: Mapping[str, Any]) -> None:
    for key, value in variables.items():
        host.set_variable(key, value)
