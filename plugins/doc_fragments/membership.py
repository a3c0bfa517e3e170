# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the modules that look at members share: the driver's options and the policy, once."""

from __future__ import annotations


class ModuleDocFragment:
    DOCUMENTATION = r"""
options:
  driver:
    description:
      - How the actual membership is read and changed.
      - V(erlang) talks to every member at once over the Erlang distribution protocol, as a hidden node.
      - V(ejabberd) does the same, and reads and changes the membership that ejabberd itself keeps.
      - V(etcd) reads and changes the list of members that etcd itself keeps, over its JSON gateway.
      - V(rabbitmq) reads and changes the membership that RabbitMQ keeps, over the Erlang distribution protocol.
      - V(exec) runs the commands in O(list_nodes), O(connect) and O(disconnect) where the module runs, for any other
        system.
    type: str
    default: erlang
  driver_config:
    description:
      - The options of the driver. An option that the chosen O(driver) does not have is an error.
      - V(erlang) takes C(cookie), C(cookie_file), C(epmd_port), C(mesh_only), C(node_name), C(parallel), C(port),
        C(preset), C(timeout), C(tls) and C(transport).
      - V(ejabberd) takes C(cookie), C(cookie_file), C(epmd_port), C(node_name), C(parallel), C(port), C(timeout),
        C(tls) and C(transport).
      - V(etcd) takes C(backup), C(backup_keep), C(backup_timeout), C(client_port), C(lost), C(password), C(peer_port),
        C(timeout), C(tls) and C(username).
      - V(exec) takes C(down_path), C(format), C(parallel), C(path), C(reversible), C(timeout), C(transitive) and
        C(unsettled_path).
      - V(rabbitmq) takes C(cookie), C(cookie_file), C(epmd_port), C(grow), C(node_name), C(parallel), C(port),
        C(timeout), C(tls) and C(transport).
    type: dict
    default: {}
    suboptions:
      backup:
        description:
          - For V(etcd). A folder on the host where the module runs. Before the first change of a run a snapshot of all
            that the cluster has is saved there, for its owner alone. Without a snapshot nothing is changed.
        type: path
      backup_keep:
        description:
          - For V(etcd). How many snapshots of this topology stay there. The default is V(3).
        type: int
      backup_timeout:
        description:
          - For V(etcd). The time limit of a snapshot. The default is V(10m).
        type: str
      client_port:
        description:
          - For V(etcd). The port on which the members serve clients. It overrides the ports of the nodes.
          - The default is the port of each node, or else V(2379).
        type: int
      cookie:
        description:
          - For V(erlang), V(ejabberd) and V(rabbitmq). The cookie of the cluster. Ansible masks its text in all output,
            even where it is part of a node's name. A cookie of fewer than 6 characters makes the output hard to read,
            which is a warning.
          - Whitespace around it, such as a final line end, does not matter. Quote a cookie that looks like a number.
          - Without it and without O(driver_config.cookie_file) it is read from C(~/.erlang.cookie), or from
            C($XDG_CONFIG_HOME/erlang/.erlang.cookie).
        type: str
      cookie_file:
        description:
          - For V(erlang), V(ejabberd) and V(rabbitmq). The file that contains the cookie, on the host where the module
            runs.
        type: path
      down_path:
        description:
          - For V(exec). The same as O(driver_config.path), for the members that the cluster itself reports unreachable.
        type: str
      epmd_port:
        description:
          - For V(erlang), V(ejabberd) and V(rabbitmq). The port of the Erlang port mapper on the members' hosts.
          - The default is V(4369).
        type: int
      format:
        description:
          - For V(exec). What O(list_nodes) prints, V(lines) with one name each, or one V(json) document.
          - The default is V(lines).
        type: str
      grow:
        description:
          - For V(rabbitmq). Whether a node that has joined is given a copy of each quorum queue and stream. The default
            is V(false).
        type: bool
      lost:
        description:
          - For V(etcd). The ids of members whose data is gone, as C(etcdctl member list) has them. It is your word for
            that.
          - Such a member is removed if it is dead, although the source lists its server, and that server is added
            anew. Take its id out after that.
        type: list
        elements: str
      mesh_only:
        description:
          - For V(erlang). Whether links alone count even if the members keep a member table, that of RabbitMQ or that
            of a Mnesia which several nodes share. There a link does not decide who is a member. So by default no such
            node is made to leave, RabbitMQ's nodes are not connected, and a cluster in which all links exist is not
            called whole.
          - Do not set it for a RabbitMQ cluster. A prune would cut its links, and RabbitMQ stays partitioned after
            that.
          - The default is V(false).
        type: bool
      node_name:
        description:
          - For V(erlang), V(ejabberd) and V(rabbitmq). The name that the driver itself uses at the members, such as
            V(ansible@10.0.0.5). Set it only for members that accept certain names only. One run at a time can use it,
            and it stays in the members' atom tables.
          - By default each member gives the driver a name. This adds no atom, and any number of runs can connect at
            once.
        type: str
      parallel:
        description:
          - For V(erlang), V(ejabberd), V(exec) and V(rabbitmq). How many members are connected to, or how many commands
            run, at the same time.
          - The default is V(16) with V(exec), otherwise V(64).
        type: int
      path:
        description:
          - For V(exec). Required with O(driver_config.format=json). Where the names of the members are in the output,
            as a JMESPath expression that gives a list of strings, such as C(members[*].name). Members that the cluster
            itself reports unreachable belong to O(driver_config.down_path) instead.
        type: str
      password:
        description:
          - For V(etcd). The password of O(driver_config.username).
        type: str
      peer_port:
        description:
          - For V(etcd). The port on which a member that joins will listen for the others. It overrides the peer
            ports of the nodes.
          - The default is the node's own C(peer_port). Without one it is V(2380), or for a node with another client
            port than 2379, as far from that port as it is on the members.
        type: int
      port:
        description:
          - For V(erlang), V(ejabberd) and V(rabbitmq). The distribution port of all members, if they listen on a fixed
            one. Then no port mapper is asked. It overrides the ports of the nodes.
        type: int
      preset:
        description:
          - For V(erlang). V(ejabberd) is the old name of O(driver=ejabberd).
        type: str
      reversible:
        description:
          - For V(exec). Whether O(connect) brings back a live member that O(disconnect) removed. Then live members may
            be pruned, unless O(policy.prune_live) is false.
          - The default is V(false).
        type: bool
      timeout:
        description:
          - For V(erlang), V(ejabberd), V(etcd), V(exec) and V(rabbitmq). With V(exec), the time in which a command
            has to end, V(10s) by default.
          - Otherwise the time in which a member has to accept the connection and authenticate, and again to answer a
            call, V(5s) by default. A call that connects members may take 8 seconds more.
        type: str
      tls:
        description:
          - For V(erlang), V(ejabberd), V(etcd) and V(rabbitmq). The options of TLS, for nodes of Erlang that run with
            C(-proto_dist inet_tls) and for an etcd that serves its clients by https. Without it TLS is not used. V({})
            means TLS with all of its defaults.
        type: dict
        suboptions:
          ca_cert:
            description:
              - A file with the certificates of the authorities that may sign a member's certificate, in PEM.
              - By default the authorities of the system are trusted.
            type: path
          check_hostname:
            description:
              - Whether a member's certificate has to be valid for the host in the member's name, the part after the
                C(@).
              - It has no effect with O(driver_config.tls.validate_certs=false).
            type: bool
            default: true
          client_cert:
            description:
              - A file with the driver's own certificate and those between it and the authority. It is needed if the
                members demand one (C(fail_if_no_peer_cert)).
            type: path
          client_key:
            description:
              - A file with the key of O(driver_config.tls.client_cert), without a passphrase.
              - By default the key is read from the file of the certificate.
            type: path
          validate_certs:
            description:
              - Whether the certificates of the members are verified.
            type: bool
            default: true
      transitive:
        description:
          - For V(exec). Whether one connect between two parts of the cluster merges them. Otherwise each missing link
            is made alone.
          - It also means that a removal on one member spreads to the others. A prune runs on one member first, and on
            the others only if they still list the node 3 seconds later.
          - The default is V(false).
        type: bool
      transport:
        description:
          - For V(erlang), V(ejabberd) and V(rabbitmq). How a member is reached.
          - V(direct) is a connection to its address. V(port_forward) goes through the Kubernetes API server to its pod,
            for a control host that cannot reach the network of the pods. It needs O(strategy=kubernetes), whose options
            name that server, and the Python library websockets, version 15 or newer.
          - The default is V(direct).
        type: str
      unsettled_path:
        description:
          - For V(exec). The same as O(driver_config.path), for members that are listed and neither in nor out, such as
            those that Serf calls C(leaving). They are never pruned. If one stays so for more than some seconds, this is
            refused as C(unsteady).
        type: str
      username:
        description:
          - For V(etcd). A user with the role C(root), if the members have users.
        type: str
  connect:
    description:
      - With O(driver=erlang), the call that connects an observer to a node, C([module, function, args]). The node's
        name is appended to the args. A string is an atom, and a dictionary with the one key C(binary) or C(charlist) is
        of that type. By default the driver uses its own safe way.
      - With O(driver=exec), and required there, the command that connects an observer to a node, as a list of its
        words. C({observer}), C({observer_address}), C({observer_port}), C({node}), C({node_address}) and
        C({node_port}) are replaced. It runs without a shell.
    type: list
    elements: raw
  disconnect:
    description:
      - The call or command that disconnects an observer from a node, in the form of O(connect).
    type: list
    elements: raw
  list_nodes:
    description:
      - The call or command that lists an observer's peers, in the form of O(connect). Nothing is appended to a call,
        and a command cannot use C({node}), C({node_address}) and C({node_port}).
    type: list
    elements: raw
  memory:
    description:
      - The folder in which the runs of this topology remember what those before them saw and did, on the host where the
        module runs. It holds names and times, and no secrets. Only its owner can read it.
      - Left out it is C($SELFHEAL_CLUSTER_MEMORY), or C(selfheal.cluster) in Ansible's home, C(~/.ansible) or
        C($ANSIBLE_HOME), for a topology that has a name. V(false) is no memory.
      - A folder that cannot be used is a warning, and the run goes on without a memory. No member of etcd or RabbitMQ
        is removed then.
    type: str
  paused_until:
    description:
      - A time before which runs look at the cluster and change nothing, such as V(2027-01-24) or
        V(2027-01-24 18:00 +01:00). Without a zone it is UTC. What they would do is refused as C(paused).
      - Of this and a pause that M(selfheal.cluster.membership_pause) made, the later one counts.
    type: str
  policy:
    description:
      - What a plan may do. Each refusal is in the result, with its reason, and is a warning.
      - A key that the chosen O(driver) does not use gives a warning.
    type: dict
    default: {}
    suboptions:
      accept_loss:
        description:
          - With O(driver=rabbitmq) and O(driver=ejabberd), patterns of what may be lost with a member, such as
            V(queue:shop/orders), V(stream:*) and V(table:archive). Anything else of which no other member has a copy
            keeps it in the cluster.
        type: list
        elements: str
        default: []
      absent_for:
        description:
          - For how long complete discoveries have to miss a node before it may be pruned, in seconds or as V(10m) or
            V(1d), seven days at most. The time
            between two discoveries counts as at most a third of it, and an answer from a cache does not count. Before
            that time the prune is refused as C(not_yet).
          - They are counted over all runs that have the same O(memory), also over runs that only read. Without a memory
            they are counted within one run. So more than some seconds need a loop (C(duration)) there.
          - The default is 600 with O(driver=etcd) and O(driver=rabbitmq). Otherwise it is 300 for members that are
            alive with the strategies over DNS, O(strategy=dns), O(strategy=dns_srv), O(strategy=kubernetes_dns) and
            O(strategy=kubernetes_dns_srv), whose answers may lack members that run, and 0 for all others.
          - V(0) declares that each answer of the source is the whole list.
        type: str
      allow_empty:
        description:
          - Whether an empty complete discovery may prune the members that are known from an earlier round.
        type: bool
        default: false
      confirmation_interval:
        description:
          - The time between two of the discoveries that O(policy.confirmations) requires, a day at most.
        type: str
        default: "2"
      confirmations:
        description:
          - How many complete discoveries in a row have to miss a node before it is pruned, 1 to 100.
        type: int
        default: 2
      drain:
        description:
          - With O(driver=etcd) and O(driver=rabbitmq), whether a member that runs may be removed, which
            O(policy.prune_live) has to allow too. It hands over what it leads, and goes last, if the others have a
            quorum without it.
        type: bool
        default: false
      fence:
        description:
          - Whether a live node that is pruned is also kept out, even if its own code tries to reconnect. Its cookie is
            changed before it leaves, to one that is derived from the cluster's cookie and its name. A run with this
            option lets it in again once discovery lists it.
          - It works only with O(driver=erlang) and its own way to disconnect.
        type: bool
        default: false
      max_prune:
        description:
          - How many members may be pruned at once. It is a count, or a percentage of the members in O(policy.scope),
            rounded down but at least 1. If more would go, none is pruned. V(0) and V(0%) allow none.
          - What any run with the same O(memory) pruned within the last 5 minutes counts too.
        type: str
        default: 34%
      min_nodes:
        description:
          - How many members have to be left after pruning, 0 to 1000000. All members count, desired or not, except
            those that others report unreachable.
        type: int
        default: 1
      min_tolerance:
        description:
          - With O(driver=etcd) and O(driver=rabbitmq), how many voters may still fail after a member that runs was
            removed, 0 to 1000. Quorum itself is never given up.
        type: int
        default: 0
      on_unreachable:
        description:
          - What follows if a desired node is ready and gives no answer. V(warn) is a warning. V(fail) fails the task,
            after everything else is done.
        type: str
        default: warn
        choices: [warn, fail]
      protect:
        description:
          - Patterns of names that are never pruned, such as V(chat@10.0.0.*). Letter case and a final dot do not
            matter, and a pattern without C(@) also matches the host of a name.
          - A pattern that can match no valid name is an error.
        type: list
        elements: str
        default: []
      prune:
        description:
          - Whether to prune at all.
        type: bool
        default: true
      prune_live:
        description:
          - Whether members that are alive may be pruned. Otherwise only members that the cluster itself reports
            unreachable may be.
          - The default is V(true) if the driver can undo a disconnect, otherwise V(false).
        type: bool
      prune_unauthoritative:
        description:
          - Whether a strategy that cannot list every node may prune. V(gossip) is the only one.
        type: bool
        default: false
      scope:
        description:
          - Patterns of the names that may be pruned, with C(*), C(?) and C([...]). Upper and lower case differ.
          - The default is C(<node_basename>@*), and with O(config.node_basename_label) that of each basename found.
            Without either nothing is pruned until it is set. With O(driver=etcd) and O(driver=rabbitmq) it is all
            members.
        type: list
        elements: str
      silent_is_dead:
        description:
          - With O(driver=rabbitmq), whether a member that gives no answer, and that no other one is connected with,
            counts as dead although its host does not say so, such as that of a deleted virtual machine.
        type: bool
        default: false
"""

    # For the modules that return the views
    VIEWS = r"""
options:
  fail_on:
    description:
      - The verdicts that make the task fail once all else is done. Its result is complete all the same.
      - The words are V(discovery_failed), V(no_node_answers), V(empty), V(partitioned), V(no_quorum), V(split),
        V(changing), V(not_whole) and V(whole). All that hold count, not only the first one, so that V(not_whole) also
        means a cluster that is split. V(busy) is a run that changed nothing since another one was changing the cluster.
      - A failed discovery, and a cluster in which no node answers, fail the task in any case.
    type: list
    elements: str
    default: []
  full:
    description:
      - Whether all views are returned if the cluster is large. Otherwise only those that differ from the whole are.
    type: bool
    default: false
"""
