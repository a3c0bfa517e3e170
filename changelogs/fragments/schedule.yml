---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - >-
    Role ``schedule`` - runs ``converge`` regularly with systemd, cron, a Kubernetes CronJob or Deployment, or AWX.
    ``schedule_state=absent`` removes only what the role created.
  - >-
    Event source ``membership`` - reports nodes that join or leave a source to Event-Driven Ansible. The rulebooks
    ``heal`` and ``heal_job`` converge the affected topology without blocking the others.
