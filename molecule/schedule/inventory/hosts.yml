---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
all:
  hosts:
    control:
      ansible_connection: local
      ansible_python_interpreter: "{{ ansible_playbook_python }}"
      # A disposable machine: this host with its own /etc, /var and /run
      ansible_shell_executable: "{{ world.machine.shell }}"
      # A directory that both the host and the disposable machine can see
      ansible_remote_tmp: "{{ world.directory }}/ansible"
  vars:
    world_parts: [machine]
    schedule_backend: cron
    schedule_inventories: ["{{ lookup('ansible.builtin.env', 'MOLECULE_EPHEMERAL_DIRECTORY') }}/app.cluster.yml"]
    schedule_cron_user: nobody
    schedule_trial: false
    schedule_secrets:
      CHAT_COOKIE: "{{ lookup('ansible.builtin.file', world.cookie_file) }}"
    schedule_ansible_playbook: "{{ world.machine.ansible_playbook }}"
    schedule_collections_path: "{{ world_directory }}/.build/collections"
