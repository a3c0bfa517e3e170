---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
bugfixes:
  - >-
    membership - with ``wait_timeout``, ``timings`` is the sum of all runs of the task, as it is in a loop.
  - >-
    membership - the diff of a loop starts from the loop's first run, also in a mesh of more than 50 nodes.
