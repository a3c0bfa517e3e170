---
breaking_changes:
  - With ``lookup`` set to ``pods``, the strategy ``kubernetes`` lists only the pods of ``service_name``, and needs the
    right to list Services. If ``selector`` is set and the node names contain the Service, nothing changes.
  - An option of a strategy, a driver or the policy that has no effect in its topology is an error, which names it. So
    are a ``policy.scope`` pattern that cannot match, and a port in ``driver_config`` that contradicts a static list.
    Keys of ``policy`` and ``driver_config`` that are set for many topologies apply where they can, without a warning.
  - The DNS name of a dual-stack Kubernetes Service gives one node for each pod, at its IPv4 address. If the nodes use
    IPv6, set ``config.types`` to ``[AAAA]``.
  - The driver ``erlang`` connects the unready pods of a Service that has ``publishNotReadyAddresses``. To prevent
    that, set ``config.include_not_ready`` to ``false``.
bugfixes:
  - An SRV answer that Consul has cut without the truncation flag is repeated over TCP. Its size was measured wrongly.
  - Names in ``.hosts.erlang`` that do not resolve block only removals, and are reported in one line.
  - A Kubernetes Service without ports fails a discovery of SRV records, with the cause. It looked empty before.
  - A DNS answer with 100 or more records no longer causes a warning about BIND.
  - A name of more than 255 characters, or a list of more than 100,000 nodes, is refused at once.
