#!/usr/bin/env bash
# run-cluster.sh DIRECTORY: runs a Kubernetes cluster of one machine until its input is closed. All
# programs are the real ones. They run in namespaces of their own, with no route to the outside.
# DIRECTORY contains images.tar, and gets the state and the logs. It needs root.
set -euo pipefail
self=$(readlink -f "$0")
work=$1

# Prints the cgroups below which the cluster may create its own: one for each hierarchy.
parent_cgroups() {
  if has_cgroup_v2; then
    echo /sys/fs/cgroup
  else
    sed -nE 's|^[0-9]+:(name=)?([^:]+):(.*)|/sys/fs/cgroup/\2\3|p' /proc/self/cgroup
  fi
}

has_cgroup_v2() { [[ -e /sys/fs/cgroup/cgroup.controllers ]]; }

run_in_namespaces() {
  local groups=() parent group status=0
  for parent in $(parent_cgroups); do
    group=$parent/aether-kubelet-$$
    mkdir "$group"
    groups+=("$group")
    # By default, the scheduler would give the whole cluster the share of a single process.
    [[ ! -e $group/cpu.shares ]] || echo 10240 >"$group/cpu.shares"
    [[ ! -e $group/cpu.weight ]] || echo 1000 >"$group/cpu.weight"
    if ! has_cgroup_v2 && [[ -e $parent/cpuset.cpus ]]; then
      cat "$parent/cpuset.cpus" >"$group/cpuset.cpus"
      cat "$parent/cpuset.mems" >"$group/cpuset.mems"
    fi
  done
  (
    echo "$BASHPID" >"$work/pid"
    exec unshare --mount --net --pid --uts --ipc --kill-child --mount-proc \
      "$self" "$work" enter "${groups[@]}"
  ) || status=$?
  find "${groups[@]}" -depth -type d -delete
  return "$status"
}

mount_cgroups() {
  local is_v2=false name
  ! has_cgroup_v2 || is_v2=true
  umount --lazy /sys
  mount -t sysfs sysfs /sys
  if $is_v2; then
    mount -t cgroup2 cgroup2 /sys/fs/cgroup
    # A cgroup with processes cannot delegate controllers.
    mkdir /sys/fs/cgroup/init
    echo $$ >/sys/fs/cgroup/init/cgroup.procs
    sed -E 's/(\w+)/+\1/g' /sys/fs/cgroup/cgroup.controllers >/sys/fs/cgroup/cgroup.subtree_control
    return
  fi
  mount -t tmpfs tmpfs /sys/fs/cgroup
  while IFS=: read -r _ name _; do
    [[ -n $name ]] || continue
    mkdir "/sys/fs/cgroup/${name#name=}"
    mount -t cgroup -o "${name/name=/none,name=}" cgroup "/sys/fs/cgroup/${name#name=}"
  done </proc/self/cgroup
}

# The kubelet sets these for the whole machine unless they already have its values.
hide_kernel_settings() {
  local setting file
  for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    file=$(mktemp -p .)
    echo "${setting#*=}" >"$file"
    mount --bind "$file" "/proc/sys/${setting%=*}"
  done
}

isolate_machine() {
  mount_cgroups
  hide_kernel_settings
  mkdir lib log
  mount --bind lib /var/lib
  mount --bind log /var/log
  mount -t tmpfs tmpfs /run
  mount -t tmpfs tmpfs /usr/libexec
  mount --make-rshared /
  hostname machine
  ip link set lo up
  ip link add machine type bridge
  ip address add 198.18.0.1/24 dev machine
  ip link set machine up
  ip route add default dev machine
  echo 1 >/proc/sys/net/ipv4/ip_forward
}

start() { "$@" >"$1.log" 2>&1 </dev/null & }

# Waits for at most ten minutes, since the machine may be busy.
wait_for() {
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < 600)) || "$@"
    sleep 1
  done
}

start_kubernetes() {
  openssl ecparam -name prime256v1 -genkey -noout -out accounts.key
  echo test,admin,admin,system:masters >tokens.csv
  echo "maxOpenFiles: $(ulimit -Hn)" >>kubelet.yaml
  start containerd --config containerd.toml
  start etcd --data-dir /run/etcd
  start kube-apiserver --etcd-servers=http://127.0.0.1:2379 --cert-dir=certificates \
    --advertise-address=198.18.0.1 --service-cluster-ip-range=198.18.2.0/24 \
    --service-account-key-file=accounts.key --service-account-signing-key-file=accounts.key \
    --service-account-issuer=https://machine --token-auth-file=tokens.csv \
    --authorization-mode=RBAC --kubelet-preferred-address-types=InternalIP
  wait_for ctr version
  ctr --namespace k8s.io images import images.tar
  wait_for kubectl get --raw /readyz
  start kube-controller-manager --kubeconfig=kubeconfig --leader-elect=false --secure-port=0 \
    --service-account-private-key-file=accounts.key --node-monitor-grace-period=300s
  start kube-scheduler --kubeconfig=kubeconfig --leader-elect=false --secure-port=0
  start kubelet --kubeconfig=kubeconfig --config=kubelet.yaml --node-ip=198.18.0.1
  start kube-proxy --kubeconfig=kubeconfig --proxy-mode=nftables --cluster-cidr=198.18.1.0/24 \
    --conntrack-max-per-core=0 --oom-score-adj=0
  start coredns -conf Corefile
  wait_for kubectl wait --for=condition=Ready node/machine
}

create_volumes() {
  local number
  for number in 0 1 2; do
    mkdir -p "/var/lib/volumes/$number/lost+found"
    sed "s/NUMBER/$number/" volume.yaml | kubectl create --filename -
  done
}

case ${2:-} in
  '')
    run_in_namespaces
    exit
    ;;
  enter)
    for group in "${@:3}"; do echo $$ >"$group/cgroup.procs"; done
    exec unshare --cgroup "$self" "$work" inside
    ;;
esac

# kubelet, kube-proxy and kube-scheduler are installed beside kube-apiserver.
PATH=$PATH:$(dirname "$(readlink -f "$(command -v kube-apiserver)")")
export KUBECONFIG=$work/kubeconfig HOME=$work
cp -r "$(dirname "$self")"/config/. "$work"
cd "$work"
{
  isolate_machine
  cp -r cni /run/cni-config
  start_kubernetes
  create_volumes
} >&2
echo ready
cat >/dev/null
