---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
minor_changes:
  - >-
    The messages on failed connections are shorter, and begin with the node and its problem, as in ``web3 has the wrong
    cookie``. In ``findings``, their ``evidence`` is the address.
  - >-
    erlang - A refusal for ``no_path`` groups the broken paths, as in ``web1, web2 cannot reach web3, web4 on port
    4369``.
