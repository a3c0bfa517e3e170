---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
name: Feature request
description: A new strategy, driver, option or guide
labels: [enhancement]
body:
  - type: textarea
    id: purpose
    attributes:
      label: Which cluster do you want to manage, and what is missing?
    validations:
      required: true
  - type: textarea
    id: today
    attributes:
      label: How do you do it today?
      description: The strategies inventory and command and the driver exec cover many cases; see the guides to recipes and to the exec driver.
  - type: textarea
    id: safety
    attributes:
      label: How could it fail, and how can a failure be distinguished from members that are really gone?
      description: A failed or doubtful discovery never removes a member.
