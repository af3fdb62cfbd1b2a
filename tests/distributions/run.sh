#!/usr/bin/env bash
# Does in another distribution what README.md says: ./run.sh in a fresh clone of the last commit, until an order is answered. Says how long that took.
# As root, with mmdebstrap and podman; some five minutes on two processors. The container has no privileges, its user is not root, and the
# folder has a space in its name.
#   tests/distributions/run.sh trixie                 or: bookworm, noble, resolute
#   tests/distributions/run.sh trixie ./test.sh       then also this command
set -euo pipefail

source_dir=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../.." && pwd)
name=${1:?trixie, bookworm, noble or resolute}
ubuntu_keys=/usr/share/keyrings/ubuntu-archive-keyring.gpg
case $name in
  trixie | bookworm) sources=("deb http://deb.debian.org/debian $name main") ;;
  *)
    [[ -f $ubuntu_keys ]] || apt-get -qq install -y ubuntu-keyring >/dev/null
    sources=("deb [signed-by=$ubuntu_keys] http://archive.ubuntu.com/ubuntu $name main universe"
             "deb [signed-by=$ubuntu_keys] http://archive.ubuntu.com/ubuntu $name-updates main universe")
    ;;
esac

root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
chmod 755 "$root"
"$source_dir/tools/with-progress.sh" "Making $name" \
  mmdebstrap --variant=apt --include=ca-certificates,sudo,passwd "$name" "$root" "${sources[@]}"

# How this machine reaches the network.
cp -r /usr/local/share/ca-certificates/. "$root/usr/local/share/ca-certificates/"
for file in /etc/npmrc ~/.npmrc; do [[ ! -f $file ]] || cat "$file" >>"$root/etc/npmrc"; done

git clone -q "$source_dir" "$root/srv/a cafe"
cat >"$root/first-order.sh" <<'END'
set -euo pipefail
cd "/srv/a cafe"
export NPM_CONFIG_GLOBALCONFIG=/etc/npmrc NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt CCACHE_DISABLE=1
url=http://127.0.0.1:9309
./run.sh --listen "${url#http://}" &
node=$!
until curl -fs -o /dev/null "$url/orders" --json '{"phoneNumber":"01012345678","productName":"coffee","qty":2,"amt":1000}' 2>/dev/null; do
  kill -0 "$node" || exit 1
  sleep 0.5
done
echo "The first order was answered after $SECONDS s."
kill "$node"
wait "$node"
time "$@"
END

in_container=(podman --runtime runc run --rm --network host --ulimit nofile=20000:20000 --ulimit nproc=4096:4096)
"${in_container[@]}" --rootfs "$root" bash -c '
  update-ca-certificates >/dev/null 2>&1
  useradd --create-home barista
  echo "barista ALL=(ALL) NOPASSWD: ALL" >/etc/sudoers.d/barista
  chown -R barista "/srv/a cafe"'
"${in_container[@]}" --user barista --env LANG=C.UTF-8 --rootfs "$root" bash /first-order.sh "${@:2}"
