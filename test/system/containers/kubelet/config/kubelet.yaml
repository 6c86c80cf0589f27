apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: { anonymous: { enabled: true }, webhook: { enabled: false } }
authorization: { mode: AlwaysAllow }
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
cgroupDriver: cgroupfs
failCgroupV1: false
failSwapOn: false
oomScoreAdj: 0
clusterDNS: [198.18.0.1]
clusterDomain: cluster.local
resolvConf: ""
# The images cannot be pulled again, however full the machine's disk is.
imageGCHighThresholdPercent: 100
evictionHard: { memory.available: 100Mi }
