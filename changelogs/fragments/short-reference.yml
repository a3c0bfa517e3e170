---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - membership - ``ansible-doc`` is half as long, and has all options for Erlang with DNS or Kubernetes, including
    ``config``. The other drivers' options are on their pages of the manual, the other strategies' in ``nodes_info``,
    and the shared result keys in ``membership_info``.
  - docs - the tutorial for an application on your hosts covers staging and production, with DNS, Vault and one schedule
    each.
