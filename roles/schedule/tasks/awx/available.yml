---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Without awx.awx, Ansible would abort the whole play at the first of its modules
- name: Check that awx.awx is installed
  block:
    # The lookup fails without arguments, which is ignored. A missing plugin still raises an error.
    - name: Load a plugin of awx.awx
      ansible.builtin.assert:
        that: lookup('awx.awx.controller_api', errors='ignore') is defined
        quiet: true
  rescue:
    - name: Fail with the command that installs awx.awx
      ansible.builtin.fail:
        msg: >-
          {{ __schedule_subject }}: schedule_backend: awx needs the collection awx.awx on the controller. Run:
          ansible-galaxy collection install awx.awx:24.6.1
