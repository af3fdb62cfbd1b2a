#!/usr/bin/env bash
# Called by run.sh in private namespaces: starts the Kubernetes servers, waits until they are ready, and runs COMMAND.
#   inside.sh TOOLS STATE COMMAND...
set -euo pipefail

tools=$1 state=$2
shift 2
here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
address=10.244.0.1  # the host's address on the pods' bridge
services=10.96.0.0/16
export KUBECONFIG=$state/kubeconfig PATH=$tools/bin:$PATH

# containerd and the kubelet write to their usual paths, visible only in this namespace. Volume mounts must propagate into containers.
mkdir -p "$state"/{lib,log,volumes,sysctl}
mount --make-rshared /
mount --bind "$state/lib" /var/lib
mount --bind "$state/log" /var/log
mount -t tmpfs run /run
# The kubelet sets these for the whole machine.
for name in vm/overcommit_memory kernel/panic kernel/panic_on_oops; do
  cat "/proc/sys/$name" >"$state/sysctl/${name#*/}"
  mount --bind "$state/sysctl/${name#*/}" "/proc/sys/$name"
done

ip link set lo up
# Without a fixed MAC address, the bridge uses a pod's address and changes it when that pod ends. The other pods learn of that late.
ip link add cni0 address 02:00:00:00:00:01 type bridge
ip address add "$address/16" dev cni0
ip link set cni0 up
ip route add "$services" dev cni0
sysctl -qw net.ipv4.ip_forward=1 net.bridge.bridge-nf-call-iptables=1

# serve NAME ARGUMENTS...
serve() {
  "$@" >"$state/log/$1.log" 2>&1 &
}

# await WHAT COMMAND...: retries COMMAND until it succeeds.
await() {
  local what=$1 end=$((SECONDS + 180))
  shift
  until "$@" >"$state/log/await" 2>&1; do
    if ((SECONDS > end)); then
      tail -n 5 "$state"/log/*.log "$state/log/await" >&2
      echo "There was no $what within three minutes." >&2
      exit 1
    fi
    sleep 0.5
  done
}

openssl genrsa -out "$state/accounts.pem" 2048 2>/dev/null
echo 'administrator,administrator,1,"system:masters"' >"$state/tokens.csv"
cat >"$KUBECONFIG" <<END
apiVersion: v1
kind: Config
clusters: [{name: here, cluster: {server: "https://$address:6443", insecure-skip-tls-verify: true}}]
users: [{name: administrator, user: {token: administrator}}]
contexts: [{name: here, context: {cluster: here, user: administrator}}]
current-context: here
END
chmod 600 "$KUBECONFIG"
serve etcd --data-dir "$state/etcd"
serve kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address "$address" --service-cluster-ip-range "$services" \
  --token-auth-file "$state/tokens.csv" --authorization-mode RBAC --kubelet-preferred-address-types InternalIP \
  --service-account-issuer https://kubernetes.default.svc --service-account-key-file "$state/accounts.pem" \
  --service-account-signing-key-file "$state/accounts.pem"
await "answer from the API server" kubectl get --raw /readyz
serve kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --service-account-private-key-file "$state/accounts.pem"
serve kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false

cat >"$state/containerd.toml" <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "docker.io/library/pause:1"
restrict_oom_score_adj = true  # root may lack permission to lower the score
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "/usr/lib/cni"
conf_dir = "$state/cni"
END
mkdir "$state/cni"
cat >"$state/cni/bridge.conflist" <<END
{"cniVersion": "0.4.0", "name": "pods", "plugins": [
  {"type": "bridge", "bridge": "cni0", "isGateway": true, "hairpinMode": true,
   "ipam": {"type": "host-local", "ranges": [[{"subnet": "10.244.0.0/16"}]], "routes": [{"dst": "0.0.0.0/0"}]}}]}
END
serve containerd --config "$state/containerd.toml"
await "answer from containerd" ctr version
ctr -n k8s.io images import "$tools/images.tar" >"$state/log/import"

serve kubelet --kubeconfig "$KUBECONFIG" --hostname-override machine --node-ip "$address" \
  --container-runtime-endpoint unix:///run/containerd/containerd.sock --cgroup-root /crema-kubernetes \
  --cluster-dns "$address" --cluster-domain cluster.local --resolv-conf "" --fail-swap-on=false \
  --volume-plugin-dir "$state/plugins" --eviction-hard "memory.available<100Mi" --image-gc-high-threshold 100
serve kube-proxy --kubeconfig "$KUBECONFIG" --hostname-override machine --cluster-cidr 10.244.0.0/16 \
  --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0s --conntrack-tcp-timeout-close-wait 0s
printf 'cluster.local {\n  errors\n  kubernetes cluster.local {\n    kubeconfig %s\n  }\n}\n' "$KUBECONFIG" >"$state/Corefile"
serve coredns -conf "$state/Corefile"
await "node that is ready" kubectl wait --for=condition=Ready node/machine --timeout=1s

# Statically provisioned volumes for the claims, as there is no dynamic provisioner.
{
  cat <<END
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: disks, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
END
  for number in {1..40}; do
    mkdir "$state/volumes/$number"
    cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk-$number}
spec:
  capacity: {storage: 8Gi}
  accessModes: [ReadWriteOnce]
  storageClassName: disks
  local: {path: $state/volumes/$number}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}}
END
  done
} | kubectl apply -f - >"$state/log/disks"

"$@"
