# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
# The container's main process. It ends a run that takes too long while Kubernetes still keeps the pod and its log. It
# also renews a loop without a restart of the container, when its duration is over or its mounted files have changed.
# Usage: run.sh LIMIT GRACE DURATION DIRECTORY COMMAND...
# The first three are seconds, and DURATION is 0 for a single run. Comment lines are left out of the manifest.
limit=$1 grace=$2 duration=$3 directory=$4
shift 4
health=${SELFHEAL_CLUSTER_HEALTH:-} secrets=/run/selfheal/secrets/..data project=/run/selfheal/inventories/..data
clock() { read -r now _ </proc/uptime; now=${now%.*}; }
# The kubelet updates a volume by pointing the symlink ..data at a new directory.
version() { cd -P "$1" 2>/dev/null && pwd; }
# shellcheck disable=SC3013
is_current() { [ -z "$2" ] || [ "$1" -ef "$2" ]; }
is_stopping=
trap is_stopping=1 TERM INT
clock
# The volume outlives the container.
if [ -n "$health" ]; then mkdir -p "$health"; echo "$now" >"$health/started"; rm -rf "$health/loops"; fi
while [ -z "$is_stopping" ]; do
  old_secrets=$(version $secrets) old_project=$(version $project) began=$now why='' kill_at=''
  cd "$directory" || exit
  "$@" &
  run=$!
  while kill -0 $run 2>/dev/null; do
    clock
    if [ -n "$why" ]; then
      [ "$now" -lt "$kill_at" ] || kill -KILL $run
    else
      if [ -n "$is_stopping" ]; then why=signal
      elif [ $((now - began)) -ge "$limit" ]; then why=limit
      elif [ "$duration" -gt 0 ] && ! { is_current $secrets "$old_secrets" && is_current $project "$old_project"; }; then why=files
      fi
      [ -z "$why" ] || { kill_at=$((now + grace)); kill -TERM $run; }
      # No kubelet is waiting, so the last step and the hooks get as long as at the end of the duration.
      [ "$why" != files ] || kill_at=$((kill_at + limit - duration))
    fi
    sleep 1
  done
  wait $run
  code=$?
  clock
  if [ "$why" = limit ]; then
    echo "The run was stopped after $limit s, because it had exceeded schedule_deadline." >&2
    exit 124
  fi
  # After SIGKILL, some of the run's processes may be left.
  if [ "$duration" -eq 0 ] || [ $code -eq 137 ]; then exit $code; fi
  if [ "$why" = files ]; then
    echo "The Secret or the ConfigMap has changed, so the loop starts again." >&2
  elif [ -z "$is_stopping" ] && [ $((now - began)) -lt "$duration" ]; then
    exit $code
  fi
  [ -z "$health" ] || rm -f "$health"/loops/*
done
# A single run that has not even started must not count as a success.
[ "$duration" -gt 0 ] || exit 143
