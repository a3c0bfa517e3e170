---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - Modules and playbooks - ``-vvv`` prints a debug log of what was discovered, observed and decided.
  - Strategy ``kubernetes`` - the topologies of one process share a connection to each API server, and the token of a credential plugin.
  - Strategy ``kubernetes`` - a long list of pods takes less time and memory. A kubeconfig with a token is read without the library ``kubernetes``.
bugfixes:
  - Playbooks - AWX gets the job's artifacts also when every topology fails.
  - Playbooks - a fleet with more members than the process may have open files no longer reports healthy members as unreachable.
  - Memory - a node that another topology lists is no longer pruned when the folder of the memory cannot be listed for a moment.
  - Playbooks - a colour that is set to nothing, such as ``ANSIBLE_COLOR_OK=``, no longer fails the table.
  - Playbooks - the failure of one topology is no longer printed into the middle of the table.
  - Playbooks - under AWX, a long table comes in events short enough for the page of the job to show them whole.
