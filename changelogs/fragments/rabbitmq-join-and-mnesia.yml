---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
bugfixes:
  - >-
    rabbitmq driver - a join keeps the cluster's name and tags. It replaced them with those in the new node's configuration.
  - >-
    erlang driver - for dead nodes in a Mnesia schema, prints the one call that removes them, or names the tables of which they may hold
    the only copy. It advised stopping Mnesia on a deleted pod.
  - >-
    rabbitmq driver - a join no longer imports the new node's ``load_definitions``, ``definitions.*`` or ``management.load_definitions``
    into the cluster, which undid changed passwords. A node whose local files differ from the cluster now joins, with a warning.
  - >-
    rabbitmq driver - a join needs no ``policy.accept_loss`` for the users of ``default_users``, or for a password that was set both on
    the node and in the cluster. The cluster keeps its password, and the run warns.
