---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - Modules and playbooks - ``-vvv`` prints a debug log of what was discovered, observed and decided.
  - >-
    Strategy ``kubernetes`` - topologies in one process share API connections and credential plugin tokens. A kubeconfig
    with a token is read without the ``kubernetes`` library.
bugfixes:
  - Playbooks - AWX receives the job's artifacts even if every topology fails, and shows long tables in full.
  - Playbooks - large fleets stay within the limit on open files, so healthy members are not reported as unreachable.
  - State directory - a node that another topology lists is kept while the state directory cannot be listed.
  - >-
    Playbooks - an empty colour setting, such as ``ANSIBLE_COLOR_OK=``, is accepted, and failures are printed outside
    the table.
