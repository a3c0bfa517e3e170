# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
# Run a schedule's trial, print its output, and remove its files. If the run has no result, say why on standard error.
# Usage: sh -c "$(cat trial.sh)" sh DIRECTORY cron USER
#        sh -c "$(cat trial.sh)" sh DIRECTORY systemd UNIT
directory=$1 backend=$2 name=$3
output=$directory/.trial.output

# shellcheck disable=SC2329 # the trap calls it
clean_up() {
    if [ "$backend" = systemd ]; then
        systemctl stop "$name"
        systemctl reset-failed "$name"
        rm -f "/run/systemd/system/$name"
    fi >/dev/null 2>&1
    rm -rf "$directory"
}
trap clean_up EXIT
trap 'exit 1' HUP INT TERM
umask 077
: >"$output"

if [ "$backend" = cron ]; then
    install -d -m 700 -o "$name" "$directory/.trial.home"
    env -i PATH=/usr/bin:/bin SHELL=/bin/sh LOGNAME="$name" "$directory/run" >"$output" 2>&1
    status=$?
    [ "$status" -lt 124 ] || [ "$status" = 250 ] || tail -n 1 "$output" >&2
else
    systemctl reset-failed "$name" >/dev/null 2>&1
    install -m 644 "$directory/.trial.service" "/run/systemd/system/$name"
    complaint=$(systemctl start "$name" 2>&1)
    status=$?
    if [ "$status" != 0 ]; then
        result=$(systemctl show --value --property=Result "$name")
        code=$(systemctl show --value --property=ExecMainStatus "$name")
        # systemd uses 200 to 245 if it cannot set up the process. With 0, the main process never started.
        if [ "$result" != exit-code ] || [ "$code" = 0 ] || { [ "$code" -ge 200 ] && [ "$code" -le 245 ]; }; then
            echo "$complaint (result $result, status $code)" >&2
        fi
    fi
fi
cat "$output"
exit "$status"
