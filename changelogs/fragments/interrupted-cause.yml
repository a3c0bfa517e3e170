---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - Runs start faster, because they load only the driver and the Kubernetes code that they use. Large healthy meshes are
    planned several times faster.
bugfixes:
  - A run that is interrupted, as at a schedule's deadline, reports what it was waiting for. It used to blame the source.
