---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Check that the namespace is given
  ansible.builtin.assert:
    that:
      - schedule_kubernetes_namespace is defined
      - schedule_kubernetes_namespace is not boolean
      - schedule_kubernetes_namespace | string is regex('^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$')
    quiet: true
    fail_msg: >-
      {{ __schedule_subject }}: schedule_kubernetes_namespace:
      {{ schedule_kubernetes_namespace | default('') | to_json ~ ' is not a valid namespace name' if schedule_kubernetes_namespace is defined
         else 'is required by the backend kubernetes' }}
