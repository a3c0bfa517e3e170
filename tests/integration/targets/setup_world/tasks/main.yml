---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Start the nodes and the DNS server
  ansible.builtin.command:
    argv: "{{ setup_world_command + ['start', setup_world_handle] }}"
    chdir: "{{ setup_world_root }}"
    creates: "{{ setup_world_handle }}"
  notify: Stop the nodes and the DNS server
