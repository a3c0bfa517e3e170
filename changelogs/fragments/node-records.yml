---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
major_changes:
  - membership, membership_info - the result has the key ``nodes``, with one record for each node that is listed or is a
    member. The verdict, ``missing``, ``extra``, ``--diff`` and the metrics are derived from these records.
minor_changes:
  - membership - ``--diff`` shows one line for each node, with its state. With ``--check``, it also shows a removal that
    has to wait. The remarks in ``picture`` use the same words.
  - The metric ``selfheal_cluster_nodes`` counts the nodes in each state.
breaking_changes:
  - membership, membership_info - ``converged`` and its metric are false while a node is apart, unreachable, down or
    unusable. To test only that no step is left, check ``refused`` and the
    ``action`` of each entry of ``nodes``.
bugfixes:
  - membership, membership_info - a split has a finding, with the code ``apart``.
  - membership, membership_info - if a node lacks some links, ``missing`` has that node, and no longer its peers too.
  - A mesh is not ``whole`` while the members are still linked to a node that is not ready and gives no answer.
  - The metrics ``connected_nodes`` and ``planned_nodes`` count every node of an island that joins the cluster.
