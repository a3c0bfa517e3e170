---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - >-
    docs - a new page gives a startup probe, for Erlang nodes and Elixir releases, that keeps a new pod unready until it
    has joined. The Kubernetes tutorial now uses this probe, the small image and a loop with two replicas.
