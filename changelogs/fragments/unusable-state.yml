---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - >-
    The new ``fail_on`` value ``state_unusable`` fails a run that cannot use its stored state for a reason that does not
    clear by itself, such as an expired token. The role ``schedule`` sets it through ``converge_also_fail_on``, unless
    ``schedule_fail_on_state`` is false. Install an existing schedule again to get this.
bugfixes:
  - The playbook ``preview_removals`` fails with the cause if the state is unusable. It said that no removal was waiting.
