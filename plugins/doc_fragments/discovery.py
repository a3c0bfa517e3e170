# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the discovery options: the strategy and its config."""

from __future__ import annotations


class ModuleDocFragment:
    DOCUMENTATION = r"""
options:
  topology:
    description:
      - The name of the topology, which is one cluster together with the source of its nodes. Messages start with this
        name.
    type: str
    default: default
  strategy:
    description:
      - The source that lists the nodes that should be in the cluster.
      - V(kubernetes) reads EndpointSlices, Endpoints or Pods from the API server.
      - V(dns) reads the A and AAAA records of O(config.query). V(dns_srv) reads its SRV records.
      - V(kubernetes_dns) and V(kubernetes_dns_srv) read the DNS records of a headless Kubernetes Service.
      - V(static) uses the list in O(config.nodes), which you can fill from any other source.
      - V(local_epmd) queries the Erlang port mapper (epmd) on the local host for its registered nodes. V(erlang_hosts)
        queries epmd on each host in a C(.hosts.erlang) file.
      - V(gossip) listens for libcluster heartbeats. It may miss a node that is running, so it never prunes unless the
        policy sets C(prune_unauthoritative).
      - V(rancher) queries Rancher's metadata service for the containers of the service in which the module runs.
    type: str
    required: true
  config:
    description:
      - The options of the strategy. An option that the chosen O(strategy) does not support is an error.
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
          - For V(gossip). Whether the nodes send heartbeats to a broadcast address. If so, no multicast group is
            joined.
          - The default is V(false).
        type: bool
      ca_cert:
        description:
          - For V(kubernetes). A file with the CA certificates that verify the API server's certificate.
        type: path
      cluster_domain:
        description:
          - For V(kubernetes) and V(kubernetes_dns_srv). The DNS domain of the Kubernetes cluster.
          - The default is V(cluster.local).
        type: str
      context:
        description:
          - For V(kubernetes). The kubeconfig context to use. The default is the current context.
        type: str
      epmd_port:
        description:
          - For V(local_epmd) and V(erlang_hosts). The port of the Erlang port mapper (epmd). V(local_epmd) connects to
            it on 127.0.0.1, V(erlang_hosts) on every listed host.
          - The default is V(4369).
        type: int
      field_selector:
        description:
          - For V(kubernetes). A field selector that filters the listed objects. EndpointSlices and Endpoints support
            only the fields C(metadata.name) and C(metadata.namespace).
        type: str
      host:
        description:
          - For V(kubernetes) and V(rancher). The URL of the API server (V(kubernetes)) or of the metadata service
            (V(rancher)).
          - The default with V(rancher) is V(http://rancher-metadata). C(/latest/self/service) is appended to the URL.
        type: str
      hosts_file:
        description:
          - For V(erlang_hosts). The file that lists the hosts, one per line in the form C('name'.).
          - The default is the first C(.hosts.erlang) found in the current directory, the home directory or the root
            directory of the Erlang installation. Erlang searches in the same order.
        type: path
      if_addr:
        description:
          - For V(gossip). Libcluster's alternative name for O(config.multicast_if). Set only one of the two.
          - The default is V(0.0.0.0), which is any address of this machine.
        type: str
      include_not_ready:
        description:
          - For V(kubernetes) and V(rancher). Whether to connect nodes that are not ready. Such nodes are listed and
            never pruned, whatever this option says.
          - The default is V(true) with V(rancher) and with O(config.lookup=pods), because a readiness check may pass
            only after the node has joined. Otherwise it is V(false).
        type: bool
      kubeconfig:
        description:
          - For V(kubernetes). The kubeconfig file, read in the same way as by C(kubectl). Separate several files with
            colons. Every file must exist.
          - If neither this option nor O(config.host) is set, the pod's service account is used. Outside a pod, the
            default kubeconfig is used.
        type: path
      listen:
        description:
          - For V(gossip). How long to listen for heartbeats. Each node sends one at least every 5 seconds, and some may
            be lost.
          - The default is V(6) seconds.
        type: str
      lookup:
        description:
          - For V(kubernetes). The kind of object to list, V(endpoint_slices), V(endpoints) or V(pods).
          - The default is V(endpoint_slices).
        type: str
      mode:
        description:
          - For V(kubernetes). How to form the host part of a node's name, after the C(@).
          - V(ip) uses the pod's IP address, V(dns) the pod's DNS name, and V(hostname) the pod's host name in the
            domain of O(config.service_name).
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
          - For V(gossip). The address of the local network interface on which to join the multicast group. Choose the
            interface that is on the nodes' network.
          - By default the operating system chooses the interface from its route to O(config.multicast_addr).
        type: str
      multicast_ttl:
        description:
          - For V(gossip). The hop limit of heartbeats. It is accepted for compatibility with libcluster configurations.
            It has no effect, because this strategy only listens.
          - A value that is not between 0 and 255 is an error.
        type: int
      nameservers:
        description:
          - For V(dns), V(dns_srv), V(kubernetes_dns) and V(kubernetes_dns_srv). The nameservers to query, in order.
            Each is an IP address with an optional port, such as V(10.0.0.53:5353) or V([fd00::53]:5353).
          - The default is the nameservers of the operating system.
        type: list
        elements: str
      namespace:
        description:
          - For V(kubernetes) and V(kubernetes_dns_srv). The namespace to search. It is required with
            V(kubernetes_dns_srv).
          - With V(kubernetes) the default is the namespace of the kubeconfig context or service account, unless
            O(config.namespaces) is set.
        type: str
      namespaces:
        description:
          - For V(kubernetes). A list of namespaces to search. Set either this option or O(config.namespace).
        type: list
        elements: str
      node_basename:
        description:
          - For V(kubernetes), V(dns), V(dns_srv), V(kubernetes_dns), V(kubernetes_dns_srv) and V(rancher). The part of
            every node's name before the C(@). Libcluster calls it C(application_name) in some strategies.
          - The drivers V(erlang) and V(ejabberd) require it. If it is not set, a node's name is just its address or
            host name, which suits systems such as etcd.
        type: str
      node_basename_label:
        description:
          - For V(kubernetes). The key of a label whose value is the part of a node's name before the C(@). Use it in
            place of O(config.node_basename) for a cluster of several applications, such as V(api@10.0.0.1) and
            V(worker@10.0.0.2).
          - With O(config.lookup=pods) the label is read from the pod. With V(endpoint_slices) and V(endpoints) it is
            read from the Service, so each application needs its own Service.
          - A node without this label makes the discovery partial.
          - With this option the policy's C(scope) defaults to all discovered basenames, such as C(api@*) and
            C(worker@*). A member is therefore not pruned if no discovered node has its basename.
        type: str
      node_host:
        description:
          - For V(local_epmd). The host part of the node names, after the C(@), which epmd does not report. Set it for
            nodes that were started with C(-name). It does not change which epmd is queried, which is always the local
            one.
          - The default is the short name of the host on which the module runs, as with C(erl -sname).
        type: str
      nodes:
        description:
          - For V(static). Required. The list of nodes. Each entry is a name such as V(app@10.0.0.1), or a dictionary
            with C(name) and optionally C(address), C(port), C(peer_address), C(peer_port), C(state) and C(attributes).
            Only the drivers for Erlang nodes need the C(@).
          - A name or an address may have a port, as in V(app@10.0.0.1:4371), V(10.0.0.1:2379), V([fd00::1]:2379) and
            V(https://kv1.example.net:2379). One string may hold several entries, separated by commas.
        type: list
        elements: raw
      page_size:
        description:
          - For V(kubernetes). How many objects to request per page.
          - The default is V(500).
        type: int
      port:
        description:
          - For V(dns), V(dns_srv), V(kubernetes_dns), V(kubernetes_dns_srv) and V(gossip). With V(gossip) it is the UDP
            port of the heartbeats, V(45892) by default. With the DNS strategies it is the port of each nameserver that
            is given without one, V(53) by default.
        type: int
      port_name:
        description:
          - For V(kubernetes). The name of the port on which the driver reaches the nodes. It is a port of the Service,
            or with O(config.lookup=pods) of a container. A node without this port makes the discovery partial.
          - If it is not set and a node has exactly one TCP port, the driver tries that port when its usual port refuses
            connections.
        type: str
      query:
        description:
          - For V(dns) and V(dns_srv). Required. The fully qualified name to query. DNS search domains are not applied.
        type: str
      secret:
        description:
          - For V(gossip). The secret with which the nodes encrypt their heartbeats. If it is set, unencrypted
            heartbeats are ignored. If it is not set, encrypted heartbeats cannot be read.
        type: str
      selector:
        description:
          - For V(kubernetes). A label selector that filters the listed objects.
          - With O(config.lookup=pods) it matches the labels of the pods. With V(endpoint_slices) and V(endpoints) it
            matches the labels of the Service, not those of its pods, and the discovery fails if no object matches.
        type: str
      service:
        description:
          - For V(kubernetes_dns) and V(kubernetes_dns_srv). Required. The name of the headless Service.
          - With V(kubernetes_dns) give the fully qualified name. Inside a pod, the short name is enough for a Service
            in the same namespace.
        type: str
      service_name:
        description:
          - For V(kubernetes). The Service whose EndpointSlices or Endpoints are read. The default is every Service that
            matches O(config.selector), or every Service in the namespace if there is no selector.
          - With O(config.mode=hostname) it is also part of the node names. It is required if that mode is combined with
            O(config.lookup=pods).
        type: str
      tcp:
        description:
          - For V(dns), V(dns_srv), V(kubernetes_dns) and V(kubernetes_dns_srv). Whether to query over TCP only.
            Otherwise UDP is tried first, and the query is repeated over TCP if the answer is truncated.
          - The default is V(false).
        type: bool
      timeout:
        description:
          - For V(kubernetes), V(dns), V(dns_srv), V(kubernetes_dns), V(kubernetes_dns_srv), V(local_epmd),
            V(erlang_hosts) and V(rancher). How long to wait for the source before the discovery fails.
          - The timeout applies to each page with V(kubernetes), to each host with V(erlang_hosts), and otherwise to the
            whole discovery. It is divided equally among several nameservers.
          - The default is V(10) seconds with V(kubernetes), otherwise V(5) seconds.
        type: str
      types:
        description:
          - For V(dns) and V(kubernetes_dns). The record types to query, V(A), V(AAAA) or both. Each address counts as a
            separate node, so for dual-stack hosts choose the address family that the node names use.
          - The default is both. Set a single type if the nameserver reports the name as unknown for the other type.
        type: list
        elements: str
      validate_certs:
        description:
          - For V(kubernetes). Whether the certificate of the API server is verified.
          - The default is the setting in the kubeconfig, otherwise V(true).
        type: bool
      verbatim:
        description:
          - For V(static). Whether to use each entry exactly as written. If false, a port is split off the name and the
            address.
          - The default is V(true) with the driver V(exec) and with task files, otherwise V(false).
        type: bool
"""
