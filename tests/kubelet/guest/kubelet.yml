# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
# Only the test's network namespace can reach the guest.
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
cgroupDriver: cgroupfs
# Nothing answers here. Without an address, the kubelet keeps warning about each pod.
clusterDNS: [127.0.0.1]
imageGCHighThresholdPercent: 100
localStorageCapacityIsolation: false
makeIPTablesUtilChains: false
nodeLeaseDurationSeconds: 240
nodeStatusUpdateFrequency: 1m
runtimeRequestTimeout: 10m
syncFrequency: 10m
tlsCertFile: /mnt/kubelet.pem
tlsPrivateKeyFile: /mnt/kubelet.pem
volumeStatsAggPeriod: 1h
