---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - Values - every option and role variable that takes a time accepts durations as Go, systemd and ISO 8601 write them, such as ``1h30m``. The filter
    ``seconds`` parses them too.
  - Values - ``paused_until`` accepts a date alone, and a time without a zone as UTC.
  - Inventory - any YAML file that names the plugin is read, and a top-level ``x-`` key is ignored.
  - Policy - a key that the driver does not use gives a warning.
  - Role ``schedule`` - the backend ``awx`` asks the server for the root of its API.
bugfixes:
  - Policy - ``protect`` and ``scope`` written as one text with commas apply every pattern. ``protect`` ignores letter case and a final dot, matches a bare
    host, and refuses a pattern that can match nothing.
  - A listed name with a port, or in another spelling, does not get its member pruned.
  - A member of etcd or RabbitMQ is not removed if the removal cannot be recorded in the state directory.
  - A cookie may end with a line end, and a cookie file or ``.hosts.erlang`` may have a byte order mark and any line ends.
  - A site's own ``topology_*`` variable does not stop a run, ``watch`` with a source that cannot be watched polls, and ``host_vars`` of a node with an
    IPv6 address apply under either spelling of its host.
  - Strategy ``kubernetes`` - a request is repeated after ``Retry-After``. A credential plugin does not run for a user with a client certificate, or
    against the policy in kuberc.
  - Role ``converge`` - a failed connect task does not break the next use of the role on that host.
  - Role ``schedule`` - a name such as ``2024`` stays text in manifests, and a ``%`` in a proxy URL stays text in the unit.
  - Memory - a state file that is just being created is not reported as damaged, and the cost of ``status`` grows linearly with the topologies.
