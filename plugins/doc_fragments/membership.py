# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of a topology's options. Types, defaults and choices come from their declarations."""

from ..module_utils._config.argument_spec import DISCOVERY_SPEC, TOPOLOGY_SPEC
from ._reference import USUAL_PAGE, describe_options, refer_to_options

TOPOLOGY_TEXTS = r"""
topology:
  - The name of the topology, which is one cluster together with the source of its nodes.
  - Without O(strategy), the task finds it in a cluster file that is given with C(-i), and runs on the controller, once
    for each batch. The hosts whose nodes were changed report the change, or else the first host. For a topology behind
    a bastion, set C(delegate_to) to its name.
  - Such a task's O(policy) and O(driver_config) change single keys, and its other options replace the file's. It cannot
    change O(config), O(driver), O(extra_sources), O(memory) or O(policy.scope).
  - A task with its own O(strategy) runs on its own host. It keeps no state unless it sets O(memory) or a name other
    than V(default). Without a state, a running node that has left the source is not pruned.
strategy:
  - The source of the nodes. It is required unless a cluster file defines O(topology).
  - V(kubernetes) reads the API server. V(dns) reads A and AAAA records, and V(dns_srv) SRV records. V(kubernetes_dns)
    and V(kubernetes_dns_srv) read those of a headless Service. M(selfheal.cluster.nodes_info) describes the others.
extra_sources:
  - Further sources for the same mesh, with the driver V(erlang) or V(exec). Each has the keys C(strategy) and
    C(config), and inherits nothing. While one source fails, no member is removed.
driver:
  - The kind of cluster. V(erlang) links Erlang or Elixir nodes, and connects to them as a hidden node. Each
    R(other driver,ansible_collections.selfheal.cluster.docsite.choosing_a_driver) has a page in the manual, with its
    options.
driver_config: The options of the driver. These are for V(erlang).
driver_config.accept_eviction:
  - Whether a node may get slots or be promoted although its C(maxmemory) makes it evict keys. Set it only for a cache.
driver_config.argv:
  - Your program and its arguments, as a list. It runs without a shell, on the module's host. Other users can see the
    arguments, so use O(driver_config.secrets). Either this option or O(driver_config.program) is required.
driver_config.backup:
  - A directory on the module's host for a private snapshot before a run's first change. If the snapshot fails, nothing
    is changed.
driver_config.backup_keep: How many snapshots of this topology to keep.
driver_config.backup_timeout: The timeout for saving a snapshot.
driver_config.change_timeout:
  - The timeout for each operation but C(read). The program is then killed, with an unknown outcome.
driver_config.client_port: The client port of all members. If it is not set, it is each node's own port, or V(2379).
driver_config.cookie:
  - The Erlang cookie. Quote one that looks like a number. It is masked in all output, so a cookie of fewer than 6
    characters can garble names.
  - Without it and O(driver_config.cookie_file), C(~/.erlang.cookie) or C($XDG_CONFIG_HOME/erlang/.erlang.cookie) is
    read.
driver_config.cookie_file: A file with the cookie, on the host where the module runs.
driver_config.create:
  - Whether to form a cluster if all listed nodes are empty. If earlier runs saw another cluster,
    O(policy.allow_new_cluster) is needed too.
driver_config.directory:
  - The program's working directory. On the controller, it is otherwise the cluster file's or the playbook's.
driver_config.down_path: Like O(driver_config.path), for the members that the cluster reports as unreachable.
driver_config.epmd_port: The port of epmd on the members' hosts.
driver_config.format: The output of O(list_nodes), one name per line or one JSON document.
driver_config.grow:
  - Whether to add a replica of every quorum queue and stream on a node after it has joined. A drained node gets them
    once it is revived.
driver_config.lost:
  - The IDs of members that have lost their data, as C(status) shows them. The driver does not verify the loss. If such
    a member is dead, it is removed after O(policy.absent_for) even though the source lists its server, which is then
    added as a new member. Afterwards, delete the ID from this list.
  - etcd: A member that another tool added, and that has never started, is removed too.
driver_config.max_lag: The time within which a member must reach the leader's position to count as caught up.
driver_config.mesh_only:
  - Whether to change links even if the nodes share a Mnesia database, and to ignore CouchDB's member list. Mnesia's
    problems are still reported, and RabbitMQ's links are never changed.
driver_config.min_primaries:
  - The fewest primaries that a drain may leave. Two primaries cannot elect a replica when one of them fails.
driver_config.node_name:
  - The driver's own node name, if the members accept only listed names. One run at a time can use it. Begin it with
    V(remsh), or Cachex, libring and Swarm give the driver a share of the keys.
driver_config.options: The program's own settings, which it gets with each request.
driver_config.other_applications:
  - Basenames or patterns of other applications whose addresses the source lists too. An address with only such a node
    is ignored, unless a known member ran there.
driver_config.parallel:
  - erlang ejabberd rabbitmq: How many members to contact at once.
  - exec external: How many commands to run at once.
driver_config.path:
  - Required with O(driver_config.format=json). A JMESPath expression for the list of member names, such as
    C(members[*].name).
driver_config.password: The password of O(driver_config.username).
driver_config.peer_addresses:
  - Where peers reach a node, by its name in the source, if clients use another network. It overrides the node's
    C(peer_address). Each value is a host, C(host:port), a URL, or a list of these. A missing scheme comes from the
    other members, and a missing port from O(driver_config.peer_port).
driver_config.peer_port:
  - The peer port of new members. If it is not set, it is the node's own C(peer_port), or else V(2380). With another
    client port than 2379, it keeps the existing members' offset between the two ports.
driver_config.port:
  - erlang ejabberd rabbitmq: The distribution port, if all members use the same. Epmd is then not queried.
  - external: The port that the program gets for a node that has no port of its own.
  - redis_cluster: The client port of the nodes that have no port of their own. If it is not set, it is V(6379).
driver_config.program:
  - A program of the collection, instead of O(driver_config.argv). It runs with the module's Python. V(galera) needs the
    library C(PyMySQL), and V(mongodb) needs C(pymongo).
driver_config.rebalance:
  - Whether to move slots to each primary that is more than 2 percent below an even share. A new node becomes such a
    primary once all primaries have O(driver_config.replicas) replicas.
driver_config.replicas:
  - How many replicas each primary should have. Runs attach empty nodes and surplus replicas, and remove no replica that
    is needed. If it is not set, they attach empty nodes up to the most that any primary has.
driver_config.reversible:
  - Whether O(connect) can bring back a live member that O(disconnect) removed. If so, live members may be pruned,
    unless O(policy.prune_live) is false.
driver_config.secrets:
  - Strings that the program gets on standard input with each request, by name. They are masked in all output.
driver_config.timeout:
  - erlang ejabberd etcd rabbitmq redis_cluster: The timeout for connecting to a member, and for each call. Linking
      Erlang nodes gets 8 more seconds.
  - exec: The timeout for each command.
  - external: The timeout for each C(read).
driver_config.tls: Turns TLS on, as for nodes with C(-proto_dist inet_tls). V({}) turns it on without further settings.
driver_config.tls.ca_cert: The CA file, in place of the system's trust store.
driver_config.tls.check_hostname: Whether a certificate must match the host in the member's name.
driver_config.tls.client_cert: A file with the driver's certificate and its chain.
driver_config.tls.client_key: The certificate's key, without a passphrase, if it is in a separate file.
driver_config.tls.validate_certs: Whether to verify the members.
driver_config.transitive:
  - Whether one O(connect) merges two parts of the cluster, and a removal spreads between members. O(disconnect) then
    runs on one member, and on the others only if they still list the node 3 seconds later.
driver_config.transport:
  - V(port_forward) reaches the pods through the API server, from outside the pod network. It needs
    O(strategy=kubernetes) and the library websockets 15 or newer.
driver_config.unsettled_path:
  - Like O(driver_config.path), for members in transition, which are never pruned. After a few seconds, they are
    reported as C(unsteady).
driver_config.update_peer_urls:
  - Whether to update the peer URL of a voter that has moved to another address. Otherwise the run prints the command.
    The new URL comes from O(driver_config.peer_addresses), or else from the node's address if the member advertises it
    to clients.
driver_config.username:
  - etcd: The user to log in as, if authentication is enabled. It needs the role C(root).
  - redis_cluster: The ACL user. It is V(default) if only a password is set.
connect:
  - A call C([module, function, args]) that connects a node in place of the built-in method. The node's name is appended
    to the arguments. A string becomes an atom, unless it is in a dictionary with the key C(binary) or C(charlist). The
    driver V(exec) takes a command.
disconnect: Like O(connect), to disconnect a node.
list_nodes: Like O(connect), to list a member's peers. No name is appended.
memory:
  - Where the state is stored, with the lock, pauses and timers. Give a directory, V(kubernetes://NAMESPACE) for a
    ConfigMap, or V(false). To select the credentials for a ConfigMap, append C(?context=NAME), C(?kubeconfig=PATH) or
    both, or C(?credentials=pod).
  - If it is not set, a named topology uses C($SELFHEAL_CLUSTER_MEMORY), or the state of its schedule on this host, or
    C(selfheal.cluster) in C($ANSIBLE_HOME) or C(~/.ansible).
paused_until:
  - Refuses all changes until this time, such as V(2027-01-24 18:00 +01:00). A time without a zone is in UTC. Of two
    pauses, the longer applies.
policy:
  - The limits on what a run may change. Each refused action causes a warning.
    R(The policy guide,ansible_collections.selfheal.cluster.docsite.policy) explains them, and has the further keys for
    etcd, RabbitMQ and Redis.
policy.accept_loss:
  - Patterns for data that a step may lose, and for checks that cannot run, such as V(unchecked:*), V(table:archive) or
    V(slots:0-5460). Each allows one kind of step. A refusal prints the entry that it needs.
policy.absent_for:
  - How long a node must be missing from the source before it is pruned. That takes at least four runs with one state
    (O(memory)).
  - If it is not set, it is V(10m) if the cluster stores its member list, as etcd does, V(5m) for a running node from a
    source that changes by itself, such as DNS or Kubernetes, and otherwise V(0s).
policy.allow_empty: Whether an empty list may prune the members that an earlier round saw.
policy.allow_new_cluster:
  - Whether a run may create or adopt a cluster in place of the one that the state knows. With V(etcd) and V(external),
    it may also add members again after most have vanished at once, as after C(--force-new-cluster). Set it for one run,
    or permanently if the data is disposable. A first etcd cluster needs it if its unresponsive nodes outnumber its
    members.
policy.confirmation_interval: The time between confirmations.
policy.confirmations: How many discoveries in a row must omit a node before it is pruned.
policy.drain:
  - Whether a running member may hand over its leadership or slots, and then be removed. O(policy.prune_live) must allow
    it too.
policy.fence:
  - Whether to keep a pruned Erlang node out by changing its cookie, until the source lists it again. It does not work
    with O(disconnect). A node with Horde also needs O(remove) or O(policy.prune_live).
policy.handover_for:
  - How long a running Erlang node stays linked after it has left the source, to hand over its state. The old nodes of a
    blue/green deploy are linked to the new ones. It needs O(memory).
policy.max_prune:
  - The most members to prune in 5 minutes, as a count or a percentage of O(policy.scope). If more are due, none is
    pruned, so after scaling from 4 to 2 the nodes stay until they stop. V(0) forbids all prunes.
policy.min_nodes: How many members must remain, without those that the others report as unreachable.
policy.min_tolerance:
  - How many voter failures the cluster must still tolerate after a running member is removed. A cluster that already
    tolerates fewer may shrink if it loses no tolerance, as from four voters to three. With V(redis_cluster), it also is
    the number of replicas that a primary must keep.
policy.on_unreachable: Whether an unreachable ready node fails the task, after all other work.
policy.protect:
  - Patterns for members that are never pruned, such as V(chat@10.0.0.*) or a host's name.
policy.prune: With V(false), runs only connect nodes.
policy.prune_live:
  - Whether running members may be pruned. If it is not set, they may if the driver can undo that, except for nodes that
    run Horde, nodes that no run has seen listed, and the nodes of a static list or an inventory file. To remove such a
    node, prefer O(remove).
policy.prune_unauthoritative:
  - Whether to prune although the source may miss running nodes, as V(gossip) may. It also lets a schedule whose
    list you write by hand remove a member that no list has had, but not a member of another list.
policy.scope:
  - Patterns for the members that may be pruned. If it is not set, it is C(<node_basename>@*), or all members if the
    cluster stores its member list. With neither this option nor a basename, no Erlang node is pruned.
policy.silent_is_dead:
  - Whether an unresponsive member to which no other is connected counts as dead, although its host cannot confirm that,
    as with a deleted virtual machine.
"""


class ModuleDocFragment:
    # Keep the annotations: the sanity test yamllint expects a literal in each plain assignment.
    DOCUMENTATION: str = refer_to_options(TOPOLOGY_SPEC.keys() - DISCOVERY_SPEC.keys())
    TOPOLOGY: str = describe_options(TOPOLOGY_TEXTS, USUAL_PAGE)  # for the module membership
