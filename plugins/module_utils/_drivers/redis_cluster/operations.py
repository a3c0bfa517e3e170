# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The membership operations that only Redis Cluster has."""

from ..._model.reasons import BaseOperation


class RedisOperation(BaseOperation):
    MEET = "meet", "meet", "met"
    ADD_SLOTS = "add_slots", "assign slots via", "assigned slots via"
    REPLICATE = "replicate", "attach replica", "attached replica"
    MIGRATE_SLOTS = "migrate_slots", "migrate slots to", "migrated slots to"
    FINISH_MIGRATION = "finish_migration", "close the migration from", "closed the migration from"
    FAILOVER = "failover", "fail over to", "failed over to"
    DRAIN = "drain", "drain and forget", "drained and forgot"
