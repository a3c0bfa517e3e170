---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - >-
    Strategy ``kubernetes`` - reads EndpointSlices, Endpoints or Pods, and checks before a removal that the pod is not
    running. With ``mode: hostname``, a pod that is waiting for an address counts as not ready.
  - >-
    Strategies ``dns``, ``dns_srv``, ``kubernetes_dns`` and ``kubernetes_dns_srv`` - read address and SRV records. A
    live member is removed only after it has been unlisted for five minutes (``policy.absent_for``), because DNS answers
    can be incomplete. Expired answers from a cache never confirm a removal.
  - >-
    Strategies ``gossip``, ``local_epmd``, ``erlang_hosts``, ``rancher`` and ``static`` - match the remaining strategies
    of libcluster.
  - >-
    Strategies - nodes have a ``port`` (``node_port`` in the inventory). ``static`` accepts ``host:port``,
    ``[v6]:port``, URLs and the format of ``ETCDCTL_ENDPOINTS``, and ``kubernetes`` has the option ``port_name``. A port
    in ``driver_config`` overrides a node's port.
  - >-
    Module ``nodes_info`` and lookup ``nodes`` - split a listed port off the ``address`` and off an Erlang node name.
    Set ``config.verbatim`` to true to keep them as written.
  - >-
    Driver ``etcd`` - several members may share a host. An ``_etcd-client`` SRV record gives the client port, and an
    ``_etcd-server`` record gives the peer port.
