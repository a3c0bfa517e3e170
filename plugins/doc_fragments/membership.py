# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of a topology's options. Types, defaults and choices come from their declarations."""

from ..module_utils._config.argument_spec import DISCOVERY_SPEC, TOPOLOGY_SPEC
from ._reference import describe_options, refer_to_options

_TOPOLOGY = r"""
topology:
  - The name of the topology, which is one cluster together with the source of its nodes.
  - Without O(strategy), the task finds this topology in a cluster file that is given with C(-i) (see
    P(selfheal.cluster.nodes#inventory)). It then runs on the controller with the topology's options, secrets and state,
    whichever host the play is for. For a topology behind a bastion, set C(delegate_to) to the topology's name.
  - The hosts of a batch that give the same options share one run. Only the first reports a change.
  - Such a task's O(policy) and O(driver_config) change single keys, and O(policy.protect) is added to. Its other
    options replace the topology's. It cannot change O(config), O(driver), O(extra_sources), O(memory) or
    O(policy.scope), which select the state. The topology's templates see the play's variables, but not its host's.
  - The task uses its own C(environment), and that of a play for the controller.
  - A task with its own O(strategy) keeps its options, and runs on its own host.
  - A task without a name keeps no state unless it sets O(memory), so it never makes a delayed removal
    (O(policy.absent_for)). For example, a running node that has left DNS stays. Set a name to change that.
strategy:
  - The source that lists the nodes that should be in the cluster. It is required unless O(topology) names a topology of
    a cluster file.
  - V(kubernetes) reads EndpointSlices, Endpoints or Pods from the API server.
  - V(dns) reads the A and AAAA records of C(config.query). V(dns_srv) reads its SRV records.
  - V(kubernetes_dns) and V(kubernetes_dns_srv) read the DNS records of a headless Kubernetes Service.
  - V(static) uses the list in C(config.nodes), which is fixed for the whole run.
  - V(local_epmd) queries the Erlang port mapper (epmd) on the local host for its registered nodes. V(erlang_hosts)
    queries epmd on each host in a C(.hosts.erlang) file.
  - V(gossip) listens for libcluster heartbeats. It may miss a node that is running, so it never prunes unless the
    policy sets C(prune_unauthoritative).
  - V(rancher) queries Rancher's metadata service for the containers of the service in which the module runs.
  - V(inventory) reads the Ansible inventories in C(config.sources) with C(ansible-inventory), again for every poll and
    without their cache. A source that cannot be parsed makes the discovery fail. A warning from an inventory plugin, or
    a host without an address, makes it partial.
  - V(command) runs C(config.argv) for every poll, and reads a list of nodes from its output.
extra_sources:
  - Further sources, whose nodes form one mesh with those of O(strategy). Only the drivers V(erlang) and V(exec) support
    this.
  - While one source fails, the nodes of the others still join, and no member is removed.
extra_sources.strategy: The kind of source, as in O(strategy).
extra_sources.config: The options of that strategy. Nothing is inherited from O(config).
driver:
  - The kind of cluster, which determines how its membership is read and changed.
  - V(erlang) manages the links between Erlang or Elixir nodes. It connects to all members as a hidden node, over the
    Erlang distribution protocol.
  - V(ejabberd) manages the members of an ejabberd cluster, over the Erlang distribution protocol.
  - V(etcd) manages the member list of an etcd cluster, over etcd's JSON gateway.
  - V(rabbitmq) manages the members of a RabbitMQ cluster, over the Erlang distribution protocol.
  - V(redis_cluster) manages the nodes, replicas and slots of a Redis or Valkey cluster.
  - V(external) manages any other system, through the program in O(driver_config.program) or O(driver_config.argv).
  - V(exec) manages any other mesh. It runs the commands in O(list_nodes), O(connect) and O(disconnect) on the host
    where the module runs.
driver_config: The options of the driver. An option that the chosen O(driver) does not support is an error.
driver_config.accept_eviction:
  - Whether slots may move to a primary, and a replica may take over, although its C(maxmemory) makes it evict keys. Set
    it only for a pure cache.
driver_config.argv:
  - Your own program and its arguments, as a list. It runs without a shell, on the host where the module runs. Put
    secrets into O(driver_config.secrets), because other users can see arguments.
  - Either this option or O(driver_config.program) is required.
driver_config.backup:
  - A directory for snapshots, on the host where the module runs. Before the first change of a run, an etcd snapshot is
    saved there, readable only by its owner. If the snapshot fails, nothing is changed.
driver_config.backup_keep: How many snapshots of this topology to keep in O(driver_config.backup).
driver_config.backup_timeout: The timeout for saving a snapshot.
driver_config.change_timeout:
  - The time after which the program is killed in any operation but C(read). The outcome is then unknown.
driver_config.client_port:
  - The port on which the members serve clients. It overrides the ports of the nodes.
  - If it is not set, it is the discovered port of each node, or V(2379) if the node has none.
driver_config.cookie:
  - The Erlang cookie of the cluster. Ansible masks the cookie in all output, even inside a node's name. A cookie
    shorter than 6 characters can therefore garble the output, and causes a warning.
  - Leading and trailing whitespace is ignored. Quote a cookie that looks like a number.
  - If neither this option nor O(driver_config.cookie_file) is set, the cookie is read from C(~/.erlang.cookie) or
    C($XDG_CONFIG_HOME/erlang/.erlang.cookie).
driver_config.cookie_file: The file that contains the cookie, on the host where the module runs.
driver_config.create:
  - Whether to form a cluster if all listed nodes are empty. If earlier runs saw another cluster,
    O(policy.allow_new_cluster) is needed too.
driver_config.directory:
  - The working directory of the program. If it is not set, the controller uses the directory of the cluster file, or
    else of the playbook.
driver_config.down_path:
  - A JMESPath expression like O(driver_config.path) that selects the members that the cluster reports as unreachable.
driver_config.epmd_port: The port of the Erlang port mapper on the members' hosts.
driver_config.format:
  - The output format of O(list_nodes), V(lines) for one name per line or V(json) for one JSON document.
driver_config.grow:
  - Whether to add a replica of every quorum queue and stream on a node after it has joined. A drained node gets them
    once it is revived.
driver_config.lost:
  - The IDs of members that have lost their data, as shown by the playbook C(status) or by C(etcdctl member list). The
    driver does not verify that the data is lost.
  - If such a member is dead, it is removed after O(policy.absent_for) even though the source lists its server, and the
    server is added again as a new member. Afterwards, delete the ID from this list.
  - A member that another tool added and that has never started is removed too if its ID is in this list.
driver_config.max_lag: The time within which a member must reach the leader's position to count as caught up.
driver_config.mesh_only:
  - Whether to connect and disconnect nodes even if they share a Mnesia database, which has its own member list. It has
    no effect on RabbitMQ nodes, whose links the driver never changes.
  - A partition of Mnesia, or a listed node with a schema of its own, is reported with or without this option. CouchDB's
    member list is checked only without it.
driver_config.min_primaries:
  - The fewest primaries that a drain may leave. Two primaries cannot elect a replica when one of them fails.
driver_config.node_name:
  - The driver's own node name, which should begin with V(remsh), such as V(remsh-ansible@10.0.0.5). Set it only if the
    members accept a fixed list of names. Only one run at a time can use the name.
  - Under any other name, the hash rings of Cachex, libring and Swarm give the driver a share of the
    application's keys, and requests for those keys fail.
driver_config.options: The program's own settings, which it gets with each request.
driver_config.other_applications:
  - The basenames of other applications whose addresses the source lists too, such as V(admin). Shell patterns are
    allowed.
  - An address at which such a node runs, and the listed node does not, is left out of the verdict and the results. A
    known member still counts as down, and no member becomes removable.
driver_config.parallel: The maximum number of members to contact, or commands to run, at the same time.
driver_config.path:
  - Required with O(driver_config.format=json). A JMESPath expression that selects the member names from the output as a
    list of strings, such as C(members[*].name). Use O(driver_config.down_path) for members that the cluster reports as
    unreachable.
driver_config.password: The password of O(driver_config.username).
driver_config.peer_addresses:
  - Where the other members reach a node, by the name of the node in the source. It is needed for a new member if peers
    and clients use different networks, and it overrides the node's own C(peer_address).
  - Each value is a host, C(host:port) or a URL, or a list of these. A value without a scheme gets the scheme of the
    other members. For a value without a port, see O(driver_config.peer_port).
  - It is used when a member is added, and by O(driver_config.update_peer_urls).
driver_config.peer_port:
  - The port on which a new member will listen for its peers. It overrides the peer ports of the nodes.
  - If it is not set, it is the node's own C(peer_port), or else V(2380). If the node's client port is not 2379, it is
    that port plus the offset between client port and peer port on the existing members.
driver_config.port:
  - With Erlang nodes it is the distribution port, if all members listen on the same fixed port. The port mapper is then
    not queried. It overrides the ports of the nodes.
  - With V(external) it is the port that the program gets for a node that has no port of its own.
  - With V(redis_cluster) it is the client port of the nodes that have no port of their own. If it is not set, those
    nodes use V(6379).
driver_config.program:
  - A program that the collection ships, instead of O(driver_config.argv). It runs with the Python that runs the module.
    V(galera) needs the library C(PyMySQL), and V(mongodb) needs C(pymongo).
driver_config.rebalance:
  - Whether to move slots to each primary that is more than 2 percent below an even share. A new node becomes such a
    primary once all primaries have O(driver_config.replicas) replicas.
driver_config.replicas:
  - How many replicas each primary should have. Empty nodes and surplus replicas are attached until that is met, and a
    replica that is needed for it is not removed.
  - If it is not set, empty nodes are attached until each primary has as many replicas as the primary with the most.
driver_config.reversible:
  - Whether O(connect) can bring back a live member that O(disconnect) removed. If so, live members may be pruned,
    unless O(policy.prune_live) is false.
driver_config.secrets:
  - Strings that the program gets on standard input with each request, by name. They are masked in all output.
driver_config.timeout:
  - With V(exec) it is the timeout for each command, and with V(external) for each C(read).
  - With the other drivers it is the timeout for connecting and authenticating to a member, and separately for each
    call. A call that connects members gets 8 more seconds.
driver_config.tls:
  - The TLS settings, for Erlang nodes that run with C(-proto_dist inet_tls) and for other members that serve clients
    over TLS. If it is not set, TLS is not used. V({}) enables TLS without further settings.
driver_config.tls.ca_cert:
  - A PEM file with the CA certificates that verify the members' certificates.
  - If it is not set, the trust store of the operating system is used.
driver_config.tls.check_hostname:
  - Whether a member's certificate must be valid for the host in the member's name. For an Erlang node, that is the part
    after the C(@).
  - It has no effect with O(driver_config.tls.validate_certs=false).
driver_config.tls.client_cert:
  - A file with the driver's client certificate and any intermediate certificates. It is needed if the members require
    client certificates (C(fail_if_no_peer_cert) in Erlang).
driver_config.tls.client_key:
  - A file with the key of O(driver_config.tls.client_cert), without a passphrase.
  - If it is not set, the key is read from the file of the certificate.
driver_config.tls.validate_certs: Whether the certificates of the members are verified.
driver_config.transitive:
  - Whether a single connect between two parts of the cluster merges them. Otherwise O(connect) runs for each missing
    link.
  - It also declares that a removal on one member spreads to the others. O(disconnect) then runs on one member first,
    and on the others only if they still list the node 3 seconds later.
driver_config.transport:
  - How the driver reaches a member.
  - V(direct) connects to the member's address. V(port_forward) connects to its pod through the Kubernetes API server,
    for a controller that cannot reach the pod network. It requires O(strategy=kubernetes), whose API server it uses,
    and the Python library websockets 15 or newer.
driver_config.unsettled_path:
  - A JMESPath expression like O(driver_config.path) that selects members in transition, such as those that Serf calls
    C(leaving). They are never pruned. A member that stays in transition for more than a few seconds is reported as
    refused with the reason C(unsteady).
driver_config.update_peer_urls:
  - Whether to update the peer URL of a voting member that has moved to another address, so that the other members can
    no longer connect to it. Otherwise the run reports the command for that.
  - The new URL comes from O(driver_config.peer_addresses), or else from the node's address if the member advertises
    that address to clients.
driver_config.username:
  - The user to log in as, if authentication is enabled. With etcd it needs the role C(root). With Redis it is an ACL
    user, V(default) if only a password is set.
connect:
  - How to connect two nodes. The observer is the member on which the call or command acts, and the node is its new
    peer.
  - With O(driver=erlang) it is an optional call, C([module, function, args]), that replaces the driver's built-in
    method. The node's name is appended to the arguments. A string becomes an atom. A dictionary with the single key
    C(binary) or C(charlist) becomes a value of that type.
  - With O(driver=exec) it is a required command, given as a list of arguments and run without a shell. The placeholders
    C({observer}), C({observer_address}), C({observer_port}), C({node}), C({node_address}) and C({node_port}) are
    replaced.
disconnect: The call or command that disconnects an observer from a node, in the same format as O(connect).
list_nodes:
  - The call or command that lists an observer's peers, in the same format as O(connect). No node name is appended to a
    call, and a command cannot use C({node}), C({node_address}) or C({node_port}).
memory:
  - Where the topology's state is stored. This is either a directory on the host where the module runs, or
    V(kubernetes://NAMESPACE) for a ConfigMap that every controller can reach. Runs that share the state share a lock,
    pauses, the time since which a node is missing, and recent and pending changes. It contains no secrets.
  - Kubernetes credentials are found as for the strategy V(kubernetes). To select others, append C(?context=NAME),
    C(?kubeconfig=PATH) or both, or C(?credentials=pod) for the service account of the pod.
  - If it is not set, a topology that has a name uses C($SELFHEAL_CLUSTER_MEMORY), or else the state of the schedule on
    this host that runs the topology, or else C(selfheal.cluster) in Ansible's home directory (C($ANSIBLE_HOME) or
    C(~/.ansible)). V(false) turns stored state off.
  - If the directory cannot be used, the run warns and continues without stored state. It then removes no member of a
    cluster with a member table. If the API cannot be used, the run warns, and its only changes are to connect the nodes
    of a mesh, such as Erlang nodes.
paused_until:
  - Pauses changes until this time, such as V(2027-01-24) or V(2027-01-24 18:00 +01:00). A time without a zone is in
    UTC. Runs still read the cluster, and refuse each change with the reason C(paused).
  - If M(selfheal.cluster.membership_pause) has also set a pause, the pause that ends later applies.
policy:
  - The limits on what a run may change. Each refused action causes a warning and appears in the result with its reason.
  - A key that the chosen O(driver) does not use is an error.
policy.accept_loss:
  - Patterns for the data that a step may lose, and for the checks that cannot run. Each entry has the form
    C(kind:subject), and allows only one kind of step. A refusal prints the entry that it needs, and each driver's page
    in the manual describes its kinds.
  - For example, V(queue:shop/orders), V(stream:*), V(table:archive) and V(slots:0-5460) allow the removal of a member
    that holds the only replica of that data. V(transient:*) allows a stop that deletes RabbitMQ's transient messages.
  - With O(driver=etcd), O(driver=rabbitmq) and O(driver=external), the exact word V(majority) allows a stop that cannot
    avoid the loss of a majority, as in a cluster of one or two voters. The other voters and replicas must still run and
    have caught up, and all other checks apply. It never allows a removal.
policy.absent_for:
  - How long a node must be missing from complete discoveries before it may be pruned. Give seconds or a duration such
    as V(10m). Until then the prune is refused with the reason C(not_yet).
  - A gap between two discoveries counts for at most a third of this time. Cached answers do not count.
  - The time adds up across all runs that share the state directory (O(memory)), except in check mode. Without a
    state directory it counts within one run only, so a value above a few seconds requires a loop (C(duration)).
  - If it is not set, it is V(10m) for a cluster with a member table, V(5m) for the live members of any other cluster
    with a generated list (not C(static) or an inventory file), and otherwise V(0s).
  - V(0) declares that every answer of the source lists all nodes.
policy.allow_empty:
  - Whether a complete discovery that lists no nodes may prune the members that are known from an earlier round.
policy.allow_new_cluster:
  - With V(external), V(rabbitmq) and V(redis_cluster), whether a run may create or adopt a cluster in place of the
    cluster that the state directory knows. Otherwise such a run changes nothing, and its verdict is not V(whole).
  - With V(etcd) and V(external), also whether a run may add members again after most of them have vanished from the
    member list at once, as they do after C(--force-new-cluster).
  - Set it for one run after the old cluster is lost, or permanently if the cluster's data is disposable. The first
    cluster of a topology needs it only with V(etcd), if the listed nodes that do not respond outnumber the members.
policy.confirmation_interval: The time between the discoveries that O(policy.confirmations) requires.
policy.confirmations: How many consecutive complete discoveries must omit a node before it is pruned.
policy.drain:
  - With V(etcd), V(external) and V(rabbitmq), whether a running member may be removed. O(policy.prune_live) must allow
    it too. The member first transfers any leadership. It is removed last, and only if the remaining members have a
    quorum.
  - With O(driver=redis_cluster), whether a running primary may fail over, or have its slots moved, so that it can be
    removed.
policy.fence:
  - Whether to keep a pruned live node out, even if its own code tries to reconnect. Before the node is disconnected,
    its cookie is changed to one derived from the cluster's cookie and the node's name. Once the source lists the node
    again, a run with this option lets it back in.
  - It works only with O(driver=erlang), and not with a custom O(disconnect) call.
  - A node with Horde is fenced only if you name it or set O(policy.prune_live), because both sides then run every
    process.
policy.handover_for:
  - For O(driver=erlang). How long a running member stays linked after it has left the source, such as V(30m), so that
    it can hand over its state. During that time it causes no warning, and does not affect the verdict.
  - Former members that run apart from the listed nodes, as after a blue/green deploy, are linked to them.
  - If it is not set, such former members are only reported. The option needs stored state (O(memory)).
policy.max_prune:
  - The maximum number of members to prune at once. Give a count, or a percentage of the members in O(policy.scope),
    which is rounded down to no less than 1. If more members are due for pruning, none is pruned. V(0) and V(0%) forbid
    all prunes.
  - Members pruned in the last 5 minutes by any run that shares the state directory (O(memory)) count towards the limit.
  - The dead ID of a Redis node that has returned under a new ID, and is in sync again, does not count.
policy.min_nodes:
  - The minimum number of members that must remain after pruning. Every member counts, whether or not the source lists
    it, unless other members report it as unreachable.
policy.min_tolerance:
  - With V(etcd), V(external) and V(rabbitmq), how many voter failures the cluster must still tolerate after a running
    member is removed. Even with 0, no removal may cost the cluster its quorum.
  - A cluster that already tolerates fewer may lose a member if it then tolerates as many as before. So four voters may
    shrink to three, because both tolerate one failure.
  - With O(driver=redis_cluster), it also is the number of replicas that a primary must keep.
policy.on_unreachable:
  - What to do if the source lists a node as ready but the node is unreachable. V(warn) prints a warning. V(fail) fails
    the task after all other work is done.
policy.protect:
  - Patterns for the names of members that are never pruned, such as V(chat@10.0.0.*). Case and a trailing dot are
    ignored. A pattern without C(@) also matches the host part of a name, or an inventory host. An unknown bare name
    keeps all running members. A pattern that cannot match any valid name is an error.
policy.prune: Whether to prune members that the source does not list. With V(false), runs only connect nodes.
policy.prune_live:
  - Whether live members may be pruned. If false, only members that the cluster reports as unreachable are pruned.
  - If it is not set, live members may be pruned only if the driver can undo a disconnect.
  - A guest, which the state has never seen listed, needs V(true). So does a node with Horde.
policy.prune_unauthoritative:
  - Whether to prune even if the strategy may miss running nodes. This applies to V(gossip).
  - It also lets a schedule whose node list is written in its copy of the project remove a member that it has seen
    running and that no list has had. A guest also needs O(policy.prune_live).
policy.scope:
  - Patterns for the names of members that may be pruned. They are case-sensitive and may use C(*), C(?) and C([...]).
  - If it is not set, it covers all members of a cluster with a member table. In any other cluster it is
    C(<node_basename>@*), for each discovered basename if C(config.node_basename_label) is set. If there is no basename,
    nothing is pruned until you set a scope.
policy.silent_is_dead:
  - With O(driver=rabbitmq), whether an unresponsive member counts as dead when no other member is connected to it, even
    though its host cannot confirm that it has stopped. A deleted virtual machine is a typical case.
"""


class ModuleDocFragment:
    # Keep the annotations: the sanity test yamllint expects a literal in each plain assignment.
    DOCUMENTATION: str = refer_to_options(TOPOLOGY_SPEC.keys() - DISCOVERY_SPEC.keys())
    TOPOLOGY: str = describe_options(_TOPOLOGY)  # for the module membership
