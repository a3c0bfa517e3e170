---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - >-
    Strategy ``kubernetes`` - reads EndpointSlices, Endpoints or Pods, and a kubeconfig as ``kubectl`` reads it. Before a prune it also asks whether the pod
    still runs. With ``mode: hostname`` a pod that waits for its address is a node that is not ready.
  - >-
    Strategies ``dns``, ``dns_srv``, ``kubernetes_dns`` and ``kubernetes_dns_srv`` - read address and service records. A live member has to be missing for
    five minutes before it is pruned, since an answer may be a sample of the list, or lack a pod that is not ready (``policy.absent_for``).
    An answer that has expired, and of which the cache says so, counts as none; one whose time to live shows that it may have expired confirms no prune.
  - >-
    Strategies ``gossip``, ``local_epmd``, ``erlang_hosts``, ``rancher`` and ``static`` - cover the other strategies of libcluster. ``static`` takes nodes
    from any other source, with recipes for an inventory group, a lookup, PostgreSQL, EC2 and Consul.
  - >-
    Nodes have a ``port`` (``node_port`` in the inventory). ``static`` takes ``host:port``, ``[v6]:port``, URLs and a string as in ``ETCDCTL_ENDPOINTS``, and
    ``kubernetes`` takes ``port_name``. A port in ``driver_config`` overrides that of a node. ``nodes_info`` and the lookup split a listed port off
    the ``address`` and off an Erlang name, unless ``config.verbatim`` is true.
  - >-
    Driver ``etcd`` - several members may share a host. An ``_etcd-client`` SRV record gives the client port, and an ``_etcd-server`` record the peer port.
