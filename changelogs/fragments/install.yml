---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
security_fixes:
  - >-
    installation - installing or building from a checkout also copied your own files from its top directory, such as a
    Vault password. A system-wide installation made them readable by all users, and images included them. If you kept
    secrets there, change them, and delete the old images and tarballs.
bugfixes:
  - all plugins - the printed command that installs a missing Python library now also works if uv installed Ansible.
