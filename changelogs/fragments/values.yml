---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - >-
    Options - all durations accept the formats of Go, systemd and ISO 8601, such as ``1h30m``. The filter ``seconds``
    parses the same formats.
  - Options - ``paused_until`` accepts a date without a time, and reads a time without a zone as UTC.
  - >-
    Inventory plugin ``nodes`` - reads any YAML file that names the plugin, and ignores top-level keys that start with
    ``x-``.
  - Policy - a key that the driver does not use gives a warning.
  - Role ``schedule`` - the ``awx`` backend detects the server's API path.
bugfixes:
  - >-
    Policy - every pattern applies when ``protect`` or ``scope`` is one string with commas. ``protect`` ignores letter
    case and a final dot, accepts a bare host, and rejects a pattern that cannot match any name.
  - Policy - a member is kept if the source lists its name with a port or in another spelling.
  - Drivers ``etcd`` and ``rabbitmq`` - a removal is refused if it cannot be recorded in the state directory.
  - >-
    Options - a cookie may end with a newline. A cookie file or ``.hosts.erlang`` may have a byte order mark and any
    line endings.
  - >-
    Role ``converge`` - your own ``topology_*`` variables are accepted, and ``watch`` falls back to polling if the
    source cannot be watched.
  - >-
    Inventory plugin ``nodes`` - ``host_vars`` for a node with an IPv6 address apply under both spellings of its host
    name.
  - >-
    Strategy ``kubernetes`` - requests are retried after ``Retry-After``. A credential plugin does not run if the user
    has a client certificate or kuberc forbids it.
  - Role ``converge`` - a failed connect task does not affect the next use of the role on that host.
  - >-
    Role ``schedule`` - a numeric name such as ``2024`` stays a string in manifests, and ``%`` in a proxy URL is escaped
    in the systemd unit.
  - >-
    State directory - a state file that is still being created is not reported as damaged, and the run time of
    ``status`` grows linearly with the number of topologies.
