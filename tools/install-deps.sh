#!/usr/bin/env bash
# Installs the Debian or Ubuntu packages that are missing. Prints nothing if no package is missing.
#   tools/install-deps.sh         the packages for building and running Crema
#   tools/install-deps.sh test    also those for ./test.sh
#   tools/install-deps.sh lint    also those for tools/lint.sh
#   tools/install-deps.sh all     also those for ./test.sh --all and `ninja check`
#   tools/install-deps.sh soak    also those for ./test.sh --soak
#   tools/install-deps.sh bench   also those for the benchmarks
#   tools/install-deps.sh package also those for building a Debian package
#   tools/install-deps.sh site    also those for building the documentation site
#   tools/install-deps.sh polyglot  also those for examples/polyglot
# With CREMA_INSTALL=no it installs nothing: you provide the dependencies.
set -euo pipefail

[[ ${CREMA_INSTALL:-yes} == no ]] && exit 0
here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
if ! command -v apt-get >/dev/null; then
  cat >&2 <<'END'
This machine has no apt-get. Run Crema in a container instead: docker compose up
Or install these yourself, and then start with CREMA_INSTALL=no: a C++20 compiler (g++ 12 or newer), CMake 3.25, Ninja, pkg-config, Rust 1.85 with
cargo, protoc, Node.js 18 with npm, curl, and the libraries CAF 0.17, Boost.URL and Boost.JSON 1.81, LMDB, nlohmann/json, spdlog, CLI11, prometheus-cpp, xxHash,
zstd, zlib, OpenSSL 3, cctz, ICU, Abseil, libphonenumber, cjose, libcurl, jemalloc, libsystemd and libpq.
END
  exit 1
fi

# a|b: either package will do. If neither is installed, the first available one is chosen.
build_packages=(
  g++ cmake ninja-build ccache mold pkg-config curl ca-certificates
  'libboost-url-dev|libboost-url1.81-dev' 'libboost-json-dev|libboost-json1.81-dev'
  libcaf-dev liblmdb-dev libspdlog-dev nlohmann-json3-dev libcli11-dev libcctz-dev libicu-dev tzdata
  prometheus-cpp-dev catch2 libxxhash-dev libzstd-dev zlib1g-dev libssl-dev libcjose-dev libcurl4-openssl-dev libjemalloc-dev libsystemd-dev libpq-dev
  protobuf-compiler libphonenumber-dev libphonenumber8 libprotobuf-dev libabsl-dev
)
# Debian 12 and Ubuntu 24.04 offer a new Rust under another package name. It is installed only if no suitable Rust is present, because a
# Rust from another source may conflict with the distribution's package.
"$here/find-rust.sh" >/dev/null 2>&1 || build_packages+=('cargo-web|cargo-1.85|cargo')
# Node.js builds the browser pages. A nodejs package from another source includes npm, and conflicts with Debian's npm package.
command -v npm >/dev/null || build_packages+=(nodejs npm)
test_packages=(git python3 python3-pytest python3-pytest-timeout python3-requests python3-networkx universal-ctags)
lint_packages=(git python3 python3-venv clang-tidy clang-format)
rust_dir=$("$here/find-rust.sh" 2>/dev/null) && [[ -x $rust_dir/rustfmt && -x $rust_dir/cargo-clippy ]] ||
  lint_packages+=('rustfmt-web|rustfmt-1.85|rustfmt' 'rust-web-clippy|rust-1.85-clippy|rust-clippy')
all_packages=(
  python3-jsonschema python3-yaml python3-aiosmtpd
  siege httpie wrk haproxy nginx sslscan nmap procps time openssl iproute2 iptables
  clang 'libclang-rt-dev|libclang-rt-14-dev'
  chromium-headless-shell fonts-noto-cjk
  podman podman-compose runc mmdebstrap containernetworking-plugins golang-github-containernetworking-plugin-dnsname
  postgresql
)
soak_packages=(spin systemd-container)
# Java and Maven build a generated API client. Maven works with any Java version.
command -v javac >/dev/null || all_packages+=(default-jdk-headless)
command -v mvn >/dev/null || all_packages+=(maven)
# matplotlib's font library needs python3-munkres or an alternative. apt would choose the alternative, whose Boost version conflicts with
# the build's.
bench_packages=(
  python3 python3-requests python3-matplotlib python3-munkres
  wrk valgrind postgresql
)

polyglot_packages=(libgrpc++-dev protobuf-compiler-grpc python3 python3-venv)
package_packages=(dpkg-dev file git python3)
site_packages=(doxygen doxygen-awesome-css git python3 python3-venv)

wanted=("${build_packages[@]}")
[[ "${1:-}" =~ ^(test|all|soak)$ ]] && wanted+=("${test_packages[@]}")
[[ "${1:-}" =~ ^(lint|all|soak)$ ]] && wanted+=("${lint_packages[@]}")
[[ "${1:-}" =~ ^(all|soak)$ ]] && wanted+=("${all_packages[@]}" "${package_packages[@]}")
[[ "${1:-}" =~ ^(polyglot|lint|all|soak)$ ]] && wanted+=("${polyglot_packages[@]}")
[[ "${1:-}" == soak ]] && wanted+=("${soak_packages[@]}")
[[ "${1:-}" =~ ^(site|soak)$ ]] && wanted+=("${site_packages[@]}")
[[ "${1:-}" =~ ^(bench|soak)$ ]] && wanted+=("${bench_packages[@]}")
[[ "${1:-}" == package ]] && wanted+=("${package_packages[@]}")
# For the Helm chart and third-party test tools. Any Go from 1.19 on will do.
[[ "${1:-}" =~ ^(all|soak)$ ]] && ! command -v go >/dev/null && wanted+=(golang-go)

list_installed() { dpkg-query -W -f '${binary:Package} ${db:Status-Status}\n' | sed -n 's/^\([^: ]*\)[^ ]* installed$/\1/p'; }
installed=$(list_installed)
# Debian 12's libphonenumber-dev depends on Boost 1.74, and would remove the build's Boost. Its headers need neither, so they are unpacked.
unpacked=${CREMA_UNPACKED_HEADERS:-/usr/local/include/crema}
needs_unpacking() { is_there libboost-url1.81-dev || [[ " ${names[*]-} " == *" libboost-url1.81-dev "* ]]; }
is_there() { grep -qx -- "$1" <<<"$installed"; }
needs_unpacking && [[ -d $unpacked/phonenumbers ]] && installed+=$'\nlibphonenumber-dev'

missing=()
for package in "${wanted[@]}"; do
  IFS='|' read -ra any <<<"$package"
  for one in "${any[@]}"; do is_there "$one" && continue 2; done
  missing+=("$package")
done
[[ ${#missing[@]} -eq 0 ]] && exit 0

# Sets `names` to the missing packages that this distribution offers.
choose_names() {
  names=() unpack=
  for package in "${missing[@]}"; do
    [[ $package == libphonenumber-dev ]] && needs_unpacking && unpack=yes && continue
    IFS='|' read -ra any <<<"$package"
    for one in "${any[@]}"; do
      [[ $(LC_ALL=C apt-cache policy "$one") == *"Candidate: "[0-9]* ]] && names+=("$one") && continue 2
    done
    echo "This distribution has no ${package//|/ or }. Steps that need it will report that it is missing." >&2
  done
}

as_root=()
if [[ $(id -u) -ne 0 ]]; then
  if ! command -v sudo >/dev/null; then
    choose_names
    [[ -z $unpack ]] && by="apt-get install ${names[*]}" || by="$here/install-deps.sh $*"
    echo "Packages are missing, and only root can install them: $by" >&2
    exit 1
  fi
  as_root=(sudo)
fi
apt_get=("${as_root[@]}" env LC_ALL=C DEBIAN_FRONTEND=noninteractive apt-get)

# Updates the package lists, waiting while another process holds their lock.
scratch=$(mktemp -d)
log=$scratch/log
trap 'rm -rf "$scratch"' EXIT
until "${apt_get[@]}" -qq update >"$log" 2>&1; do
  holder=$(grep -m 1 -oE 'Could not get lock .*|Unable to lock .*' "$log") || { cat "$log" >&2; exit 1; }
  ((waits++ % 15 == 0)) && echo "Waiting for another package installation to end. $holder" >&2
  sleep 2
done

choose_names
if [[ -n $unpack ]]; then
  echo "Unpacking the headers of libphonenumber-dev into $unpacked" >&2
  (cd "$scratch" && apt-get -qq download libphonenumber-dev && dpkg-deb -x ./*.deb .) >"$log" 2>&1 || { cat "$log" >&2; exit 1; }
  "${as_root[@]}" install -d "$unpacked"
  "${as_root[@]}" cp -r --preserve=mode "$scratch/usr/include/phonenumbers" "$unpacked"
fi
[[ ${#names[@]} -eq 0 ]] && exit 0

# Debian starts and enables a server when it is installed, but tests and benchmarks start their own. Packages that were already installed are
# left as they are, and so is the init system.
disable_new_services() {
  local package file
  for package in $(list_installed | grep -vxFf <(echo "$installed") | grep -vE '^(systemd$|dbus|udev$)'); do
    for file in $(dpkg-query -L "$package" | grep -E '^/etc/init\.d/.|/systemd/system/[^/@]+\.(service|socket|timer)$'); do
      if [[ $file == /etc/init.d/* ]]; then
        "${as_root[@]}" update-rc.d "${file##*/}" disable
      elif command -v systemctl >/dev/null; then
        [[ ! -d /run/systemd/system ]] || "${as_root[@]}" systemctl --quiet stop "${file##*/}"
        "${as_root[@]}" systemctl --quiet disable "${file##*/}"
      fi || echo "Could not disable the service ${file##*/}." >&2
    done
  done
}
if [[ "${1:-}" =~ ^(all|soak|bench)$ ]]; then
  policy=${CREMA_POLICY_RC:-/usr/sbin/policy-rc.d}
  [[ ! -e $policy ]] || policy=  # the administrator's policy stays
  trap '[[ -z $policy ]] || "${as_root[@]}" rm -f "$policy"; disable_new_services || true; rm -rf "$scratch"' EXIT
  printf '#!/bin/sh\n# Temporary, from Crema: tools/install-deps.sh\nexit 101\n' >"$scratch/policy"  # 101: start no service
  [[ -z $policy ]] || "${as_root[@]}" install -m 755 "$scratch/policy" "$policy"
fi

echo "Installing ${#names[@]} packages, which takes one to three minutes: ${names[*]}" >&2
if ! "$here/with-progress.sh" "Installing packages" "${apt_get[@]}" -q -o DPkg::Lock::Timeout=1800 install -y --no-install-recommends "${names[@]}"; then
  echo "apt-get could not install: ${names[*]}" >&2
  exit 1
fi
