---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
security_fixes:
  - With ansible-core 2.22, a Vault value that a message quotes, such as an argument that a ``command`` source repeats
    on standard error, is now masked in the live log, the events file, results, reports, a pod's probes and its Events.
bugfixes:
  - etcd - the printed ``etcdctl`` commands now work with TLS and authentication, and in a shell that has ``ETCDCTL_``
    variables.
  - rabbitmq - the printed commands name their arguments and the host on which to run them.
  - rabbitmq - if one of two members returns with an empty disk, the run prints a repair that keeps the other running.
  - rabbitmq - a cluster whose disk alarm blocks publishers is no longer ``whole``.
  - mongodb - the primary is no longer handed to a member that stops with it, which caused a second election.
  - mongodb - a set is no longer ``whole`` if it refuses the writes of users, or if one failure would stop its writes
    because of the default write concern or the members' priorities. A primary under ``fsyncLock`` is reported as locked
    instead of unreachable.
