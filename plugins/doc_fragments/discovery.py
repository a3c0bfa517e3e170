# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The discovery half of a topology: every strategy's options, once."""

from __future__ import annotations


class ModuleDocFragment:
    DOCUMENTATION = r"""
options:
  topology:
    description:
      - The name of the topology. Every message begins with it.
    type: str
    default: default
  strategy:
    description:
      - Where the list of desired nodes comes from.
      - V(kubernetes) reads EndpointSlices, Endpoints or Pods from the API server.
      - V(dns) reads the A and AAAA records of O(config.query), V(dns_srv) its SRV records.
      - V(kubernetes_dns) and V(kubernetes_dns_srv) read the records that the cluster's own DNS has for a headless
        Service.
      - V(static) is the list in O(config.nodes). Use it with nodes from any other source.
      - V(local_epmd) asks the Erlang port mapper of one host for the nodes that are registered there. V(erlang_hosts)
        asks that of each host in a C(.hosts.erlang) file.
      - V(gossip) listens for the heartbeats that libcluster's nodes send. A listener cannot know which nodes are
        missing, so it connects and never prunes unless the policy allows it (C(prune_unauthoritative)).
      - V(rancher) reads the containers of the service that it runs in from Rancher's metadata service.
    type: str
    required: true
  config:
    description:
      - The options of the strategy. An option that the chosen O(strategy) does not have is an error.
      - V(kubernetes) takes C(api_key), C(ca_cert), C(cluster_domain), C(context), C(field_selector), C(host),
        C(include_not_ready), C(kubeconfig), C(lookup), C(mode), C(namespace), C(namespaces), C(node_basename),
        C(node_basename_label), C(page_size), C(port_name), C(selector), C(service_name), C(timeout) and
        C(validate_certs).
      - V(dns) takes C(nameservers), C(node_basename), C(port), C(query), C(tcp), C(timeout) and C(types).
      - V(dns_srv) takes C(nameservers), C(node_basename), C(port), C(query), C(tcp) and C(timeout).
      - V(kubernetes_dns) takes C(nameservers), C(node_basename), C(port), C(service), C(tcp), C(timeout) and C(types).
      - V(kubernetes_dns_srv) takes C(cluster_domain), C(nameservers), C(namespace), C(node_basename), C(port),
        C(service), C(tcp) and C(timeout).
      - V(static) takes C(nodes) and C(verbatim).
      - V(local_epmd) takes C(epmd_port), C(node_host) and C(timeout).
      - V(erlang_hosts) takes C(epmd_port), C(hosts_file) and C(timeout).
      - V(gossip) takes C(broadcast_only), C(if_addr), C(listen), C(multicast_addr), C(multicast_if), C(multicast_ttl),
        C(port) and C(secret).
      - V(rancher) takes C(host), C(include_not_ready), C(node_basename) and C(timeout).
    type: dict
    default: {}
    suboptions:
      api_key:
        description:
          - For V(kubernetes). The bearer token for the API server.
        type: str
      broadcast_only:
        description:
          - For V(gossip). Whether the nodes send to a broadcast address. Then no multicast group is joined.
          - The default is V(false).
        type: bool
      ca_cert:
        description:
          - For V(kubernetes). A file with the certificates of the authorities that may sign the API server's
            certificate.
        type: path
      cluster_domain:
        description:
          - For V(kubernetes) and V(kubernetes_dns_srv). The DNS domain of the Kubernetes cluster.
          - The default is V(cluster.local).
        type: str
      context:
        description:
          - For V(kubernetes). The context of the kubeconfig to use instead of its current one.
        type: str
      epmd_port:
        description:
          - For V(local_epmd) and V(erlang_hosts). The port of the Erlang port mapper. V(local_epmd) asks it on
            127.0.0.1, V(erlang_hosts) on every host.
          - The default is V(4369).
        type: int
      field_selector:
        description:
          - For V(kubernetes). A field selector that narrows what is listed. EndpointSlices and Endpoints have the
            fields C(metadata.name) and C(metadata.namespace) only.
        type: str
      host:
        description:
          - For V(kubernetes) and V(rancher). The URL of the API server (V(kubernetes)) or of the metadata service
            (V(rancher)).
          - The default with V(rancher) is V(http://rancher-metadata). A path in the URL goes before
            C(/latest/self/service).
        type: str
      hosts_file:
        description:
          - For V(erlang_hosts). The file that lists the hosts, one C('name'.) on each line.
          - By default C(.hosts.erlang) is searched for where Erlang does it, in the current directory, in the home
            directory and in the root directory of the Erlang installation. The first file found is used.
        type: path
      if_addr:
        description:
          - For V(gossip). Libcluster's other name for O(config.multicast_if). Set one of the two.
          - The default is V(0.0.0.0), which is any address of this machine.
        type: str
      include_not_ready:
        description:
          - For V(kubernetes) and V(rancher). Whether nodes that are not ready are connected too. They are always
            listed, and never pruned.
          - The default is V(true) with V(rancher) and with O(config.lookup=pods), since their health checks may wait
            for the cluster. Otherwise it is V(false).
        type: bool
      kubeconfig:
        description:
          - For V(kubernetes). The kubeconfig file, read as C(kubectl) reads it. Separate several files with a colon.
            Each of them has to exist.
          - Without it and without O(config.host), the service account of the pod is used if there is one, otherwise the
            default kubeconfig.
        type: path
      listen:
        description:
          - For V(gossip). How long to listen. Each node sends at least every 5 seconds, and a heartbeat may get lost.
          - The default is V(6).
        type: str
      lookup:
        description:
          - For V(kubernetes). What is listed, V(endpoint_slices), V(endpoints) or V(pods).
          - The default is V(endpoint_slices).
        type: str
      mode:
        description:
          - For V(kubernetes). The part of a node's name after the C(@).
          - V(ip) is the address of the pod, V(dns) its name in the cluster's DNS, V(hostname) its host name below
            O(config.service_name).
          - The default is V(ip).
        type: str
      multicast_addr:
        description:
          - For V(gossip). The multicast group that the nodes send to. With O(config.broadcast_only) it is the broadcast
            address, such as V(255.255.255.255).
          - The default is V(233.252.1.32).
        type: str
      multicast_if:
        description:
          - For V(gossip). The address of this machine's network interface on which the group is joined. Use the
            interface of the nodes' network.
          - By default the system chooses it by its route to O(config.multicast_addr).
        type: str
      multicast_ttl:
        description:
          - For V(gossip). How many hops the heartbeats of the nodes may make. It is accepted, since a libcluster
            configuration has it, and ignored, since a listener sends nothing.
          - A value that is not between 0 and 255 is an error.
        type: int
      nameservers:
        description:
          - For V(dns), V(dns_srv), V(kubernetes_dns) and V(kubernetes_dns_srv). The nameservers, asked in this order.
            Each is an address, and may have a port, as in V(10.0.0.53:5353) and V([fd00::53]:5353).
          - By default the nameservers of the system are asked.
        type: list
        elements: str
      namespace:
        description:
          - For V(kubernetes) and V(kubernetes_dns_srv). The namespace to look in. V(kubernetes_dns_srv) requires it.
          - With V(kubernetes), without it and without O(config.namespaces), it is the namespace of the context or of
            the service account.
        type: str
      namespaces:
        description:
          - For V(kubernetes). Several namespaces to look in. Set either this or O(config.namespace).
        type: list
        elements: str
      node_basename:
        description:
          - For V(kubernetes), V(dns), V(dns_srv), V(kubernetes_dns), V(kubernetes_dns_srv) and V(rancher). The part of
            every node's name before the C(@). Libcluster calls it C(application_name) in some strategies.
          - The drivers V(erlang) and V(ejabberd) require it. Without it a node's name is its address or host name
            alone, as other systems name their members.
        type: str
      node_basename_label:
        description:
          - For V(kubernetes). The key of a label whose value is the part of a node's name before the C(@). Use it in
            place of O(config.node_basename) for a cluster of several applications, such as V(api@10.0.0.1) and
            V(worker@10.0.0.2).
          - With O(config.lookup=pods) it is a label of the pod. With V(endpoint_slices) and V(endpoints) it is one of
            the Service, so each application needs a Service of its own.
          - A node without this label makes the discovery partial. The default of the policy's C(scope) is then all
            basenames found, C(api@*) and C(worker@*). A member whose basename no node has any more is not pruned.
        type: str
      node_host:
        description:
          - For V(local_epmd). The part of the names after the C(@), which the port mapper does not know. Set it for
            nodes that were started with C(-name). The port mapper is always that of the host on which the module runs.
          - The default is the short name of that host, as with C(erl -sname).
        type: str
      nodes:
        description:
          - For V(static). The nodes, and required. Each is a name such as V(app@10.0.0.1), or a dictionary with C(name)
            and, where needed, C(address), C(port), C(peer_port), C(state) and C(attributes). Only the drivers for
            Erlang nodes need the C(@).
          - A name or an address may have a port, as in V(app@10.0.0.1:4371), V(10.0.0.1:2379), V([fd00::1]:2379) and
            V(https://kv1.example.net:2379). One string may hold several entries, separated by commas.
        type: list
        elements: raw
      page_size:
        description:
          - For V(kubernetes). How many objects are requested at once.
          - The default is V(500).
        type: int
      port:
        description:
          - For V(dns), V(dns_srv), V(kubernetes_dns), V(kubernetes_dns_srv) and V(gossip). With V(gossip) the UDP port
            that the nodes send to, V(45892) by default. Otherwise the port of nameservers that are given without one,
            V(53) by default.
        type: int
      port_name:
        description:
          - For V(kubernetes). The name of the port on which the driver reaches the nodes. It is a port of the Service,
            or with O(config.lookup=pods) of a container. A node without this port makes the discovery partial.
          - Without it, a node's only TCP port is a hint, which a driver tries if its usual port refuses connections.
        type: str
      query:
        description:
          - For V(dns) and V(dns_srv). The name to ask for, and required. It is a full name, which no search list
            completes.
        type: str
      secret:
        description:
          - For V(gossip). The secret with which the nodes encrypt their heartbeats. With it, plain heartbeats are
            ignored. Without it, encrypted ones cannot be read.
        type: str
      selector:
        description:
          - For V(kubernetes). A label selector that narrows what is listed.
          - With O(config.lookup=pods) it means the labels of the pods. With V(endpoint_slices) and V(endpoints) it
            means the labels of the Service, which Kubernetes copies to them, and not those of its pods. If nothing has
            them, the discovery fails.
        type: str
      service:
        description:
          - For V(kubernetes_dns) and V(kubernetes_dns_srv). The headless Service, and required.
          - With V(kubernetes_dns) it is the Service's full name. In a pod the bare name is enough for a Service in the
            pod's own namespace.
        type: str
      service_name:
        description:
          - For V(kubernetes). The Service whose EndpointSlices or Endpoints are read. By default they are those of each
            Service that O(config.selector) selects, or of all Services in the namespace.
          - It is also part of the names with O(config.mode=hostname), and required there with O(config.lookup=pods).
        type: str
      tcp:
        description:
          - For V(dns), V(dns_srv), V(kubernetes_dns) and V(kubernetes_dns_srv). Whether to ask over TCP only. Otherwise
            UDP is used first, and a truncated answer is requested again over TCP.
          - The default is V(false).
        type: bool
      timeout:
        description:
          - For V(kubernetes), V(dns), V(dns_srv), V(kubernetes_dns), V(kubernetes_dns_srv), V(local_epmd),
            V(erlang_hosts) and V(rancher). The time after which the source counts as not answering, so that the
            discovery fails.
          - They hold for each page of a list with V(kubernetes), for each host with V(erlang_hosts), and otherwise for
            the whole discovery. Several nameservers get equal shares.
          - The default is V(10) with V(kubernetes), otherwise V(5).
        type: str
      types:
        description:
          - For V(dns) and V(kubernetes_dns). The record types to ask for, V(A), V(AAAA) or both. Two addresses of one
            host are two nodes, so choose the family that the nodes' names have.
          - The default is both. Set one if a nameserver knows the name for that type only.
        type: list
        elements: str
      validate_certs:
        description:
          - For V(kubernetes). Whether the certificate of the API server is verified.
          - The default is what the kubeconfig says, otherwise V(true).
        type: bool
      verbatim:
        description:
          - For V(static). Whether a port stays part of the name and the address in which it is written.
          - The default is V(true) with the driver V(exec) and with task files, otherwise V(false).
        type: bool
"""
