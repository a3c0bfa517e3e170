---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
bugfixes:
  - >-
    rolling, maintenance - a member is done only if the other members from before, which the source still lists, are
    still members. A run whose last etcd member restarted with ``ETCD_FORCE_NEW_CLUSTER`` used to succeed.
