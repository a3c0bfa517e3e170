---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# The settings of ansible-test. It still compiles for every Python of the controller, so give it --python 3.15.
modules:
  python_requires: ">=3.15"
