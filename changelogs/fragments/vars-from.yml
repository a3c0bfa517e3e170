---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - nodes inventory plugin - the new key ``vars_from`` gives a topology's templates the variables of a group in your own
    inventory, including those in Ansible Vault. No value is stored in the inventory.
  - The strategy ``inventory`` can use a Vault password that was typed at a prompt, as with ``--ask-vault-pass``.
  - An undefined variable in a cluster file is reported with its option and line.
  - The strategy ``inventory`` contacts a host at ``ansible_ssh_host`` if the host has no ``ansible_host`` and its name
    does not resolve. If hosts do not answer and have a variable such as ``ip``, a run suggests ``address_variable``.
  - A new etcd member gets its ``ETCD_NAME`` from the inventory variable ``etcd_member_name``.
  - A topology that has only ever read its cluster stops claiming members as soon as its cluster file no longer defines
    it that way. The refusal ``claimed`` names all claiming topologies, with one command that ends their claims.
