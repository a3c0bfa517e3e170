---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
release_summary: >-
  A hook for every event, several sources for one mesh, and schedules that report their own failures. To upgrade, follow
  "Upgrading" on the manual's page "Installing".
minor_changes:
  - status - show the collection's version, and the schedule's if that differs (``memory.schedule_version``).
bugfixes:
  - playbooks, roles and plugins - with an ansible-core before 2.19, stop with a message that says how to get a newer one.
  - kubernetes strategy - a list fails if it still has pages left after six times ``config.timeout``.
  - membership - the messages for a node name or a state file that is too large name the limit.
