# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
# The guest's only start script. This directory is mounted at /mnt, and the variables come from the kernel's options.
set -eu
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t cgroup2 cgroup2 /sys/fs/cgroup
mount -t tmpfs tmpfs /run
mount --make-rshared /
modprobe --all virtio_net overlay veth bridge

ip link set lo up
ip link set eth0 up
ip address add "$NODE/24" dev eth0
ip route add default via "$GATEWAY"
echo 127.0.0.1 localhost >/etc/hosts
: >/etc/resolv.conf
tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id

# qemu drops its caches at each context switch, so let processes run for longer.
mount -t debugfs debugfs /sys/kernel/debug
echo NO_WAKEUP_PREEMPTION >/sys/kernel/debug/sched/features
echo 40000000 >/sys/kernel/debug/sched/base_slice_ns
export GOGC=800 GODEBUG=asyncpreemptoff=1

containerd --config /mnt/containerd.toml &
until [ -S /run/containerd/containerd.sock ]; do kill -0 $!; sleep 1; done
# The API server connects to the node by its name, and there is no DNS.
kubelet --config /mnt/kubelet.yml --kubeconfig /mnt/kubeconfig --hostname-override "$NODE" --node-ip "$NODE" \
  --housekeeping-interval 1h
