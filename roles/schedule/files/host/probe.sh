# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
# Print the facts that the role needs about this host as KEY=VALUE lines. A key may repeat. Nothing is changed.
# Usage: sh -c "$(cat probe.sh)" sh ANSIBLE_PLAYBOOK MARKER DIRECTORY HOME NAME PATH...
#   ANSIBLE_PLAYBOOK  the name or path of the ansible-playbook command
#   MARKER            the line that marks a file as created by the role
#   DIRECTORY, HOME   this schedule's directories; their parent directories are shared by all schedules
#   NAME              the name of the schedule
#   PATH...           the unit and cron files to classify as "own" or "foreign"; with a + in front, a path that must exist
ansible_playbook=$1 marker=$2 directory=$3 home=$4 name=$5
shift 5

entries() { # Print the names in a directory, including hidden ones
    for entry in "$1"/* "$1"/.[!.]* "$1"/..?*; do
        if [ -e "$entry" ] || [ -L "$entry" ]; then
            printf '%s\n' "${entry##*/}"
        fi
    done
}

echo "user=$(id -u)"
systemctl --version 2>/dev/null | sed -n 's/^systemd \([0-9][0-9]*\).*/systemd=\1/p'
if [ -d /run/systemd/system ]; then
    echo "runs=systemd"
fi
# systemd-cron has no daemon
if kill -0 "$(cat /run/crond.pid)" || systemctl is-active --quiet cron.service crond.service cronie.service cron.target; then
    echo "cron=running"
fi 2>/dev/null
if [ -x /usr/sbin/sendmail ]; then
    echo "mails=sendmail"
fi
for command in flock timeout; do
    command -v "$command" >/dev/null || echo "lacks=the command $command"
done
if [ -e /etc/ansible/ansible.cfg ]; then
    echo "config=/etc/ansible/ansible.cfg"
    sed -n 's/^remote_tmp *[=:] */remote_tmp=/p' /etc/ansible/ansible.cfg
fi
if [ ! -d /etc/cron.d ]; then
    echo "lacks=the directory /etc/cron.d"
fi

# The command, its symlink target, and that file's interpreter
program=$(command -v "$ansible_playbook") || program=
{
    printf '%s\n' "$program"
    if [ -f "$program" ]; then
        readlink -f "$program" "$(sed -n '1s/^#! *\([^ ]*\).*/\1/p' "$program")"
    fi
} | sed -n 's|^/|programs=/|p'

for path; do
    if [ "${path#+}" != "$path" ]; then
        [ -e "${path#+}" ] || printf 'missing=%s\n' "${path#+}"
    elif [ ! -e "$path" ]; then
        continue
    elif grep -qxF "$marker" "$path"; then
        printf 'own=%s\n' "$path"
    else
        printf 'foreign=%s\n' "$path"
    fi
done
if [ -d "$home" ]; then
    stat -c owner=%U "$home"
fi
for path in "/var/lib/selfheal-$name" "/var/lib/private/selfheal-$name"; do
    if [ -e "$path" ] || [ -L "$path" ]; then
        printf 'state=%s\n' "$path"
    fi
done
if [ -d /run/systemd/system ]; then
    # Detect an interrupted run of the role: units that systemd has not reloaded, and files newer than the running loop
    systemctl show --property=NeedDaemonReload "$name.service" "$name.timer" | sed -n 's/^NeedDaemonReload=yes$/outdated=units/p' | sort -u
    systemctl show --property=User,DynamicUser,StateDirectory "$name.service" | sed 's/^/unit=/'
    started=/run/credentials/$name.service
    if [ -d "$started" ] && [ -n "$(find "$directory" -newer "$started" 2>/dev/null)" ]; then
        echo outdated=files
    fi
fi
entries "$directory" | sed 's/^/files=/'
if [ -d "${directory%/*}-$name.trial" ]; then
    printf 'trial=%s\n' "${directory%/*}-$name.trial"
fi
for path in "${directory%/*}" "${home%/*}"; do
    # Report a shared directory that contains only this schedule
    if [ "$(entries "$path")" = "$name" ]; then
        printf 'last=%s\n' "$path"
    fi
done
true
