---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# The playbook converge forms a Redis Cluster from empty nodes, and takes back a replica that has lost its disk.
scenario:
  name: converge_redis
ansible:
  playbooks:
    create: create.yml
    side_effect: side_effect.yml
    verify: verify.yml
    destroy: destroy.yml
