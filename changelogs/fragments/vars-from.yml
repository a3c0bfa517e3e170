---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - nodes inventory plugin - the new key ``vars_from`` gives a topology's templates the variables of a group in your own
    inventory, including those in Ansible Vault. No value is stored in the inventory.
  - The strategy ``inventory`` can use a Vault password that was typed at a prompt, as with ``--ask-vault-pass``.
