---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - >-
    All unknown keys of a topology are reported at once, each with the likely option and its line in the cluster file.
    The suggestions know other tools' names, such as ``cacert``, ``cert`` and ``key``, and keys in the wrong mapping.
  - The strategy ``inventory`` names a byte order mark in an INI file, and the line of a misplaced key in a YAML file.
bugfixes:
  - >-
    With the strategy ``inventory``, a host that is indented wrongly in a YAML file makes the discovery partial even if
    Ansible prints no warning. Such a host used to look removed.
