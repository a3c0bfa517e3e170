---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - >-
    The driver ``external`` runs a program that the collection ships if you set ``driver_config.program: mongodb``
    instead of ``argv``. It needs no copy in your project, and the image has its library.
  - >-
    The programs ``patroni`` and ``galera`` give Patroni and MariaDB Galera clusters ``status``, ``check`` and ``rolling``.
bugfixes:
  - >-
    The program for MongoDB no longer fails on the primary of a shard, which made a healthy shard show as ``no_quorum``.
