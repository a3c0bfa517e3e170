# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
# Wait for the current cron run to finish, then run a command while holding its lock.
# Usage: sh -c "$(cat locked.sh)" sh LOCK SECONDS COMMAND...
exec 9<"$1"
if ! flock -w "$2" 9; then
    echo "The current run did not finish within $2 seconds." >&2
    exit 1
fi
shift 2
exec "$@"
