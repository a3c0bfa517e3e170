# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the discovery options. Types, defaults and choices come from their declarations."""

from ..module_utils._config.argument_spec import DISCOVERY_SPEC
from ._reference import describe_options, refer_to_options

_CONFIG = r"""
config: The options of the strategy. An option that the chosen O(strategy) does not support is an error.
config.address_variable:
  - The host variable with the node's address, such as V(private_ip_address). A host without it makes the discovery
    partial.
  - In all options that name a variable, dots select keys of a dictionary, as in V(tags.Name). The value must not be a
    template or an inline Vault value, because C(ansible-inventory) resolves neither. Only these variables,
    C(inventory_hostname) and C(member_name), from C(etcd_member_name), become attributes of the node. The attribute
    C(other_addresses) lists the IP addresses and host names in the host's other variables. Without this option,
    C(address_candidates) maps each well-known variable, such as C(ip), to its value.
  - If it is not set, the address is C(ansible_host), or else the host's name. If other hosts have C(ansible_host), that
    name must be an IP address or contain a dot. A host with only C(ansible_ssh_host) is contacted at that address if
    its name does not resolve.
config.allow_empty:
  - Whether this source may list no nodes, in a topology that has several sources.
  - If true, a DNS name counts as empty when all nameservers report that it does not exist. If false, an empty source
    makes the discovery partial.
  - It needs O(extra_sources). Whether all sources together may be empty is set in the policy.
config.ansible_directory:
  - The directory in which C(ansible-inventory) runs, and so looks for C(ansible.cfg).
  - If it is not set, the controller uses the directory in which Ansible was started.
config.api_key: The bearer token for the API server.
config.argv:
  - The program and its arguments, as a list of strings. No shell is used. Pass secrets in files, since other users of
    the host can see the arguments, and Ansible's keyword C(environment) shows its values in C(-vvv) and C(ps).
  - The program must print at most 4 MB of entries as in O(config.nodes), in O(config.format), and exit with 0.
    Otherwise the discovery fails. An invalid entry, or any text on standard error, makes it partial.
config.broadcast_only: Whether the nodes send heartbeats to a broadcast address. If so, no multicast group is joined.
config.ca_cert: A file with the CA certificates that verify the API server's certificate.
config.cluster_domain: The DNS domain of the Kubernetes cluster.
config.context: The kubeconfig context to use. If it is not set, the current context is used.
config.directory:
  - The directory in which relative paths start, and in which the command runs.
  - If it is not set, the controller uses the directory of the cluster file, or of the playbook if the topology has no
    cluster file. Another host uses the module's working directory.
config.epmd_port:
  - The port of the Erlang port mapper (epmd).
  - V(local_epmd) connects to it on 127.0.0.1, V(erlang_hosts) on every listed host. Other strategies take it only if
    O(config.node_basename) is a pattern.
  - With a pattern, the driver's C(epmd_port) replaces the default if it is set to a number.
config.field_selector:
  - A field selector that filters the listed objects. EndpointSlices and Endpoints support only the fields
    C(metadata.name) and C(metadata.namespace).
config.format:
  - The format of the output. V(json) is one JSON list, V(json_lines) is one JSON entry per line, and V(lines) is one
    name per line.
  - Only V(json) shows that a list was cut off. With the other formats, an empty output fails the discovery.
config.host:
  - The URL of the API server (V(kubernetes)) or of the metadata service (V(rancher)).
  - V(rancher) appends C(/latest/self/service) to the URL.
config.hosts:
  - The Ansible host pattern that selects the nodes, such as V(role_chat) or V(chat:&prod).
  - The discovery fails if any part of the pattern matches no group or host, even a part that excludes hosts.
config.hosts_file:
  - The file that lists the hosts, one per line in the form C('name'.).
  - If it is not set, it is the first C(.hosts.erlang) found in the current directory, the home directory or the root
    directory of the Erlang installation. Erlang searches in the same order.
config.if_addr:
  - Libcluster's alternative name for O(config.multicast_if). Set only one of the two.
  - The default means any address of this machine.
config.include_not_ready:
  - Whether to connect nodes that are not ready. Such nodes are listed and never pruned, whatever this option says.
  - If it is not set, V(kubernetes) uses V(true) with O(config.lookup=pods), because a readiness check may pass only
    after the node has joined, and otherwise V(false). The Erlang driver then still connects the unready pods of a
    Service that has C(publishNotReadyAddresses).
config.kubeconfig:
  - The kubeconfig file, read in the same way as by C(kubectl). Separate several files with colons. Every file must
    exist.
  - If neither this option nor O(config.host) is set, the pod's service account is used. Outside a pod, the kubeconfig
    that C(kubectl) would find is used.
config.listen: How long to listen for heartbeats. Each node sends one at least every 5 seconds, and some may be lost.
config.lookup: The kind of object to list.
config.mode:
  - How to form the host part of a node's name, after the C(@).
  - V(ip) uses the pod's IP address, V(dns) the pod's DNS name, and V(hostname) the pod's host name in the domain of
    O(config.service_name).
  - If it is not set, it is V(ip). For any other form, set O(config.node_host) instead.
config.multicast_addr:
  - The multicast group that the nodes send to. With O(config.broadcast_only) it is the broadcast address, such as
    V(255.255.255.255).
config.multicast_if:
  - The address of the local network interface on which to join the multicast group. Choose the interface that is on the
    nodes' network.
  - If it is not set, the operating system chooses the interface from its route to O(config.multicast_addr).
config.multicast_ttl:
  - The hop limit of heartbeats. It cannot be changed, because this strategy only listens.
config.name_variable:
  - The host variable with the node's name, such as V(inventory_hostname). A value without C(@) gets
    O(config.node_basename) as its prefix.
  - If it is not set, the name is formed from the address.
config.nameservers:
  - The nameservers to query, in order. Each is an IP address with an optional port, such as V(10.0.0.53:5353) or
    V([fd00::53]:5353).
  - If it is not set, the nameservers of the operating system are used.
config.namespace:
  - The namespace to search.
  - If neither this option nor O(config.namespaces) is set, V(kubernetes) uses the namespace of the kubeconfig context
    or service account.
config.namespaces: A list of namespaces to search. Set either this option or O(config.namespace).
config.node_basename:
  - The part of every node's name before the C(@). Libcluster calls it C(application_name) in some strategies. A listed
    name that already contains C(@) is not changed.
  - The drivers V(erlang) and V(ejabberd) require it, unless the source lists names that contain C(@). If it is not set,
    a node's name is just its address or host name, which suits systems such as etcd.
  - A pattern with C(*) or C(?), such as V(shop-*), is for names that change with each deploy. The epmd at each address
    is queried, and each name that matches is a node. An address without a matching name makes the discovery partial.
config.node_basename_label:
  - The key of a label whose value is the part of a node's name before the C(@). Use it in place of
    O(config.node_basename) for a cluster of several applications, such as V(api@10.0.0.1) and V(worker@10.0.0.2).
  - With O(config.lookup=pods) the label is read from the pod. With V(endpoint_slices) and V(endpoints) it is read from
    the Service, so each application needs its own Service.
  - A node without this label makes the discovery partial.
  - With this option, a policy without C(scope) covers all discovered basenames, such as C(api@*) and C(worker@*). A
    member is therefore not pruned if no discovered node has its basename.
config.node_host:
  - The host part of the node names, after the C(@).
  - With V(kubernetes), it is a template that replaces O(config.mode), such as V(<hostname>.<service>.<namespace>). The
    placeholders are C(<hostname>), C(<pod>), C(<ip>), C(<dashed_ip>), C(<service>), C(<namespace>) and
    C(<cluster_domain>). With O(config.lookup=pods), a second template after a comma names the pods that have no host
    name.
  - With V(dns) and V(kubernetes_dns), it is a template with C(<ip>) or C(<dashed_ip>), such as
    V(<dashed_ip>.prod.pod.cluster.local). If it is not set, the host part is the address in the record.
  - With V(dns_srv) and V(kubernetes_dns_srv), the template can also use C(<hostname>), the first label of the SRV
    target. V(kubernetes_dns_srv) adds C(<service>), C(<namespace>) and C(<cluster_domain>). If it is not set, the host
    part is the target. The discovery is partial if two targets get the same name, or if the template needs an address
    that the SRV answer lacks.
  - With the DNS strategies, the template changes only the names. The driver still connects to the address from DNS.
  - With V(local_epmd), it is a host name, which epmd does not report. Set it for nodes that were started with C(-name).
    It does not change which epmd is queried, which is always the local one. If it is not set, it is the short name of
    the host on which the module runs, as with C(erl -sname).
config.nodes:
  - The list of nodes. Each entry is a name such as V(app@10.0.0.1), or a dictionary with C(name) and optionally
    C(address), C(port), C(peer_address), C(peer_port), C(state) and C(attributes). Only the drivers for Erlang nodes
    need the C(@).
  - A name or an address may have a port, as in V(app@10.0.0.1:4371), V(10.0.0.1:2379), V([fd00::1]:2379) and
    V(https://kv1.example.net:2379). One string may hold several entries, separated by commas.
config.page_size: How many objects to request per page.
config.port:
  - With V(gossip) it is the UDP port of the heartbeats. With the DNS strategies it is the port of each nameserver that
    is given without one.
config.port_name:
  - The name of the port on which the driver reaches the nodes. It is a port of the Service, or with
    O(config.lookup=pods) of a container. A node without this port makes the discovery partial.
  - If it is not set and a node has exactly one TCP port, the driver tries that port when its usual port refuses
    connections.
config.port_variable:
  - The host variable with the port on which the driver reaches the node. A host without it makes the discovery partial.
  - If the variable is a list of ports, the host has one node for each port.
config.query: The fully qualified name to query. DNS search domains are not applied.
config.secret:
  - The secret with which the nodes encrypt their heartbeats. If it is set, unencrypted heartbeats are ignored. If it is
    not set, encrypted heartbeats cannot be read.
config.selector:
  - A label selector that filters the listed objects.
  - With O(config.lookup=pods) it matches the labels of the pods. With V(endpoint_slices) and V(endpoints) it matches
    the labels of the Service, not those of its pods, and the discovery fails if no object matches.
config.service:
  - The name of the headless Service.
  - With V(kubernetes_dns) give the fully qualified name. Inside a pod, V(chat), V(chat.prod) and V(chat.prod.svc) are
    completed with the cluster's domain, unless they end with a dot.
config.service_name:
  - The Service whose nodes are listed. If it is not set, every Service that matches
    O(config.selector) is read, or every Service in the namespace if there is no selector.
  - With O(config.mode=hostname) it is also part of the node names. It is required if that mode is combined with
    O(config.lookup=pods). It is also the value of C(<service>) in O(config.node_host).
  - With O(config.lookup=pods), the Service's selector chooses the pods, unless O(config.selector) is set and the node
    names contain the Service.
config.sources:
  - The inventory files, scripts and directories, as for C(ansible-inventory -i). They must not include a cluster file.
  - Ansible's configuration and environment apply, including credentials and Vault password files. Extra variables do
    not. If cached facts change the nodes, the discovery is partial.
config.state_variable:
  - The host variable with the node's state, V(ready), V(not_ready) or V(terminating). A host with another value, or
    without one, is not ready and makes the discovery partial.
  - If it is not set, every node is ready.
config.tcp:
  - Whether to query over TCP only. Otherwise UDP is tried first, and the query is repeated over TCP if the answer is
    truncated.
config.timeout:
  - How long to wait for the source before the discovery fails.
  - The timeout applies to each page with V(kubernetes), to each host with V(erlang_hosts), and otherwise to the whole
    discovery. It is divided equally among several nameservers.
  - With V(kubernetes), a list also fails if it still has pages left after six times the timeout.
config.types:
  - The record types to query. Each address counts as a separate node, so for dual-stack hosts choose the address family
    that the node names use. A dual-stack Kubernetes Service gives only the nodes of the first type.
  - Set a single type if the nameserver reports the name as unknown for the other type.
config.validate_certs:
  - Whether the certificate of the API server is verified.
  - If it is not set, the certificate is verified unless the kubeconfig turns that off.
config.vault_ids:
  - Vault password files or scripts, as for C(--vault-id), in addition to those in Ansible's configuration and
    environment.
  - A password that was typed at a prompt works only on a Linux controller, without C(become) or C(async).
  - If it is not set, the controller uses the files given with C(--vault-id) and C(--vault-password-file).
config.verbatim:
  - Whether to use each entry exactly as written. If false, a port is split off the name and the address.
  - If it is not set, it is V(true) with the driver V(exec) and with task files, otherwise V(false).
"""


class ModuleDocFragment:
    # Keep the annotations: the sanity test yamllint expects a literal in each plain assignment.
    DOCUMENTATION: str = refer_to_options(DISCOVERY_SPEC)
    LOOKUP: str = refer_to_options(DISCOVERY_SPEC, for_lookup=True)
    CONFIG: str = describe_options(_CONFIG)  # for the module nodes_info
