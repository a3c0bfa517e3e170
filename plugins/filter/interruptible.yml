# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: interruptible
  short_description: Make Ctrl-C stop the active runs and let the play finish
  version_added: 1.0.0
  author:
    - The selfheal.cluster maintainers (@selfheal)
  description:
    - Use it in the keyword C(hosts) of a play, as the playbook C(selfheal.cluster.converge) does. The first Ctrl-C or
      SIGTERM then stops the active runs of M(selfheal.cluster.membership), and the play continues with their results. A
      second signal ends the play at once.
  options:
    _input:
      description:
        - The hosts of the play.
      type: raw
      required: true
EXAMPLES: |
  ---
  - name: Converge, and keep the results after Ctrl-C
    hosts: "{{ 'localhost' | selfheal.cluster.interruptible }}"
    gather_facts: false
    roles:
      - {role: selfheal.cluster.converge, topology: chat}
RETURN:
  _value:
    description: The same hosts.
    type: raw
    sample: topologies
