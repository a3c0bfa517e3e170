---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
bugfixes:
  - >-
    A member's first absence is no longer read from the state as slightly negative. That made ``converge_remove`` fail
    with "-0 s of the 0 s", and an approval omit a member.
  - A DNS response without a question section now fails the query, instead of raising an exception.
  - >-
    A ConfigMap or a state directory that is restored from a backup restarts the ``absent_for`` timers, and
    ``copy_state`` does not copy them. An old timer could remove a member that had been listed again in between.
  - A write to the state's ConfigMap whose response is lost is no longer applied twice, which duplicated history lines.
  - >-
    A topology no longer runs if one of its options is indented too little or too much, or is set twice with different
    values. A ``policy`` that was indented too little left the topology to prune with the defaults.
