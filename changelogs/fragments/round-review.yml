---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
bugfixes:
  - A run that has waited for the lock of a state in Kubernetes now obeys a pause that is set while it reads the cluster
    again.
  - A run no longer repeats its round for ever if it cannot write its state, and a member that has lost its data is
    still in the maintenance of a failed rolling restart.
  - A scheduled run of a topology with ``become`` or a remote connection now counts as scheduled. It counted as a run by
    hand, and so could remove a member that only a newer node list has.
