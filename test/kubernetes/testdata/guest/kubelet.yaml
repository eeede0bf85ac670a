apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupDriver: cgroupfs
makeIPTablesUtilChains: false
# Only the test's network namespace reaches the guest.
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
# The processor is emulated.
runtimeRequestTimeout: 10m
cpuCFSQuota: false
localStorageCapacityIsolation: false
# The kubelet notices a grown volume when it next syncs the pod.
syncFrequency: 30s
