---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Let no run change the clusters for a time: -e for=2h -e why=upgrade; -e for=0 ends it
- name: Pause each topology
  hosts: "{{ 'run' | selfheal.cluster.play_hosts }}"
  gather_facts: false
  tasks:
    - name: Begin or end the pause
      selfheal.cluster.membership_pause:
        # "for" is no name that a template can use
        for: "{{ lookup('ansible.builtin.vars', 'for', default='') | string }}"
        why: "{{ why | default('') }}"
      register: pause_result

    - name: Show until when nothing is changed, and which runs know
      ansible.builtin.debug:
        var: pause_result.msg
