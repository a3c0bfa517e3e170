---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - >-
    The messages of refused and delayed removals are shorter, and end with the command that clears them. Under a working
    schedule, a delay names the time by which the node will be disconnected.
bugfixes:
  - >-
    A printed command now keeps the run's Vault password option, and what selects its state and cluster, such as
    ``SELFHEAL_CLUSTER_MEMORY``, ``KUBECONFIG``, ``K8S_AUTH_CONTEXT``, ``AWS_PROFILE`` and ``-e topology_memory``.
    Before, it could fail or use another state.
  - >-
    The refusal ``max_prune`` counts the planned and the recent prunes separately, and advises to wait only if that helps.
  - >-
    A printed command has ``PUT_YOUR_VALUE_HERE`` for each of your own ``-e`` values, and fails until you replace it.
  - Warnings and events call a node whose state is ``down`` down, and not unreachable.
