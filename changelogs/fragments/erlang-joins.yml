---
minor_changes:
  - erlang driver - a healthy Mnesia cluster is ``whole`` by default. The nodes of its schema are compared with the
    source, and a listed node with a schema of its own is reported even with ``mesh_only``.
bugfixes:
  - erlang driver - no node joins while a member completes no new connection, because its acceptor hangs, its cookie was
    changed or its certificate has expired. The join used to cut that member off.
  - erlang driver - the driver is not connected to a booting node when its first link comes up, so Cachex's Jump and Mod
    routers no longer give keys to the driver's hidden node.
  - erlang driver - Horde's listener also waits for the last link if Horde starts during a slow join.
