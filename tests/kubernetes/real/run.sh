#!/usr/bin/env bash
# Starts a real Kubernetes cluster on this machine, runs COMMAND in it, and removes the cluster. Requires root and Debian 12.
#   tests/kubernetes/real/run.sh         follows docs/how-to/deploy-on-kubernetes.md
#   tests/kubernetes/real/run.sh bash    a shell with kubectl, helm and crema
# The first run on a machine compiles Kubernetes: 10 minutes or more, with Go 1.20 or newer. Programs and images stay in build/kubernetes.
# Networks, processes and mounts are in private namespaces, and end with COMMAND. No image registry is contacted.
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
source_dir=$(cd -- "$here/../../.." && pwd)
export CREMA_BIN=${CREMA_BIN:-$source_dir/build/release/crema}
tools=$source_dir/build/kubernetes
state=$tools/state
[[ $(id -u) -eq 0 ]] || { echo "Only root can start a Kubernetes." >&2; exit 1; }
[[ -x $CREMA_BIN ]] || { echo "$CREMA_BIN is not built: run tools/build.sh release crema, or set CREMA_BIN." >&2; exit 1; }
[[ $# -gt 0 ]] || set -- /usr/bin/python3 -m pytest -v -p no:cacheprovider "$here/exercises.py"

"$source_dir/tools/install-deps.sh" soak
mkdir -p "$tools/bin"
ln -sf "$CREMA_BIN" "$tools/bin/crema"

# Only extract the programs: installing these packages would start servers.
if [[ ! -x $tools/bin/etcd ]]; then
  echo "Fetching containerd and etcd" >&2
  (cd "$tools" && apt-get -qq update && apt-get -qq -o APT::Sandbox::User=root download containerd etcd-server)
  for package in "$tools"/*.deb; do
    dpkg-deb --fsys-tarfile "$package" | tar -x -C "$tools/bin" --strip-components=3 --wildcards './usr/bin/*'
    rm "$package"
  done
fi

# Built without cloud providers. The version is set because Helm queries it.
echo "Compiling Kubernetes and Helm" >&2
flags="-s -w"
for package in k8s.io/component-base/version k8s.io/client-go/pkg/version; do
  flags+=" -X $package.gitVersion=v1.27.16 -X $package.gitMajor=1 -X $package.gitMinor=27"
done
(cd "$here" && export GOFLAGS=-buildvcs=false &&
  go build -tags providerless -ldflags "$flags" -o "$tools/bin/kubernetes" . &&
  GOBIN=$tools/bin go install -ldflags "-s -w" helm.sh/helm/v3/cmd/helm@v3.11.3)
for program in coredns kube-apiserver kube-controller-manager kube-proxy kube-scheduler kubectl kubelet; do
  ln -sf kubernetes "$tools/bin/$program"
done

echo "Making the images" >&2
/usr/bin/python3 -B "$here/images.py" "$tools"

# Resources that would outlive the namespaces.
mapfile -t cgroups < <(findmnt -n -o TARGET -t cgroup,cgroup2 | sed 's:$:/crema-kubernetes:')
clean_up() {
  find "${cgroups[@]}" -depth -type d -exec rmdir {} +
  rm -rf "$state"
}
mkdir -p "${cgroups[@]}"
clean_up  # after a run that was killed
trap clean_up EXIT
mkdir "${cgroups[@]}" "$state"

echo "Starting Kubernetes" >&2
unshare --net --pid --mount --mount-proc --fork --kill-child "$here/inside.sh" "$tools" "$state" "$@"
