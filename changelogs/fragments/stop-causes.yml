---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - >-
    ``status`` explains why a member of a healthy cluster may not stop, and ``rolling`` in check mode explains its first wait.
  - >-
    A program for the driver ``external`` can explain a group's refusal with ``advice`` and ``excluded``, and end a
    hand-over with ``permanent``. The program ``patroni`` names the tag that keeps a replica from being promoted, names
    ``client_cert`` after a failed TLS handshake, and does not repeat a switchover whose login was rejected.
  - >-
    The program ``galera`` needs PyMySQL 1.2 or later for TLS.
bugfixes:
  - >-
    A Patroni replica with an unusable watchdog no longer counts as a successor of the primary.
  - >-
    Long names of OpenSSL errors are no longer masked as if they were secrets.
