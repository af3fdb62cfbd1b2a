#!/usr/bin/env bash
# Follows README.md on another distribution: runs ./run.sh in a fresh clone of the last commit until an order succeeds, and prints the
# elapsed time. Requires root, mmdebstrap and podman, and takes about ten minutes on two cores. The container is unprivileged, its user is
# not root, and the directory name contains a space.
#   tests/distributions/run.sh trixie                 or: bookworm, noble, resolute
#   tests/distributions/run.sh trixie ./test.sh       then also this command
# After a failure, or with CREMA_KEEP=yes, the root file system is kept. To pull new commits into its clone and continue there:
#   tests/distributions/run.sh --enter ROOT ./test.sh     without a command: a shell
set -euo pipefail

source_dir=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../.." && pwd)
clone="/srv/a cafe"

# Podman passes on this machine's proxy variables and name servers.
in_container=(podman --runtime runc run --rm --network host --ulimit nofile=20000:20000 --ulimit nproc=4096:4096)
as_user=(--user barista --workdir "$clone" --env LANG=C.UTF-8 --env CCACHE_DISABLE=1 --env NPM_CONFIG_GLOBALCONFIG=/etc/npmrc
         --env PIP_INDEX_URL --env NPM_CONFIG_REGISTRY --env GOPROXY --env GOSUMDB)
for variable in NODE_EXTRA_CA_CERTS NPM_CONFIG_CAFILE PIP_CERT CARGO_HTTP_CAINFO; do
  as_user+=(--env "$variable=/etc/ssl/certs/ca-certificates.crt")
done

if [[ ${1:-} == --enter ]]; then
  root=${2:?name the root that an earlier run has kept}
  shift 2
  chown -R root "$root$clone"  # git rejects a repository of another user
  git -C "$root$clone" pull -q --ff-only "$source_dir" HEAD || echo "The clone was not updated." >&2
  chown -R --reference "$root/home/barista" "$root$clone"
  [[ $# -gt 0 ]] || as_user+=(--interactive --tty)
  exec "${in_container[@]}" "${as_user[@]}" --rootfs "$root" bash -c '"$@"; exit' - "${@:-bash}"
fi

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
finish() {
  if [[ $? -eq 0 && -z ${CREMA_KEEP:-} ]]; then rm -rf "$root"; else echo "Kept $root. Continue with: $0 --enter $root [COMMAND]" >&2; fi
}
trap finish EXIT
chmod 755 "$root"
apt_options=$(apt-config dump | grep -E '^Acquire::(Check-|Retries|https?::Proxy)' || true)
"$source_dir/tools/with-progress.sh" "Making $name" \
  mmdebstrap --variant=apt ${apt_options:+--aptopt="$apt_options"} --include=ca-certificates,sudo,passwd "$name" "$root" "${sources[@]}"

# Copy this machine's configuration for network access.
cp -r /usr/local/share/ca-certificates/. "$root/usr/local/share/ca-certificates/"
for file in /etc/npmrc ~/.npmrc; do [[ ! -f $file ]] || { cat "$file" && echo; } >>"$root/etc/npmrc"; done
[[ ! -f /etc/pip.conf ]] || cp /etc/pip.conf "$root/etc"
for file in .cargo/config.toml .config/pip/pip.conf .config/go/env .m2/settings.xml; do
  [[ ! -f ~/$file ]] || install -D -m 600 ~/"$file" "$root/etc/skel/$file"
done

git clone -q --no-hardlinks "$source_dir" "$root$clone"
cat >"$root/first-order.sh" <<'END'
set -euo pipefail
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

"${in_container[@]}" --rootfs "$root" bash -c '
  update-ca-certificates >/dev/null 2>&1
  useradd --create-home barista
  echo "barista ALL=(ALL) NOPASSWD: ALL" >/etc/sudoers.d/barista
  echo "Defaults env_keep += \"http_proxy https_proxy no_proxy\"" >>/etc/sudoers.d/barista
  chown -R barista "$0"' "$clone"
"${in_container[@]}" "${as_user[@]}" --rootfs "$root" bash /first-order.sh "${@:2}"
