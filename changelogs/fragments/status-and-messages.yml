---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - >-
    schedule role - with cron or a systemd timer, a run logs only its summary, and one line if it has no news. Run the role again to get that.
  - >-
    status playbook - lists each node of a mesh with its host or pod, its state and the next step, under a heading that names the
    inventory and the source. It prints the command that ends a pause. Of several clusters, a healthy one gets only its row.
  - >-
    membership_info - the result key ``source`` describes the source.
  - >-
    converge - a removal that waits for its delay has a short message, and no longer counts as refused in the table.
  - >-
    converge - a scale-down beyond ``policy.max_prune`` advises no approval, and has no event ``prune_refused``, while the nodes may still
    stop by themselves.
  - >-
    erlang driver - if a host runs a node with another basename, the message begins with that, and gives the setting.
  - >-
    erlang driver - if only some nodes reject the cookie or have another name, the advice is to correct those nodes, not the topology.
  - >-
    dns and dns_srv strategies - an error that several nameservers or record types share is reported once.
  - >-
    The commands that a report prints have the run's own ``-e`` options, with a placeholder for each value.
