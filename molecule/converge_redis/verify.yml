---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Verify
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Wait until redis-cli finds three shards that cover all slots and have one replica each
      ansible.builtin.command:
        cmd: redis-cli --cluster check {{ redis_addresses | first }}:6379
      register: redis_check
      until: "redis_check is success and redis_check.stdout.count('1 additional replica') == 3"
      retries: 10
      delay: 1
      changed_when: false
