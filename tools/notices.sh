#!/usr/bin/env bash
# Prints Crema's license, and the notices of the third-party code that is compiled into the program. The packages and the image include them.
#   tools/notices.sh BUILD_DIRECTORY
set -euo pipefail
shopt -s nullglob nocaseglob
export LC_ALL=C

source_dir=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.." && pwd)
build=${1:?specify the build directory: tools/notices.sh build/release}
rust=$("$source_dir/tools/find-rust.sh")

# section TITLE FILE...
section() {
  printf '\n======== %s ========\n' "$1"
  for file in "${@:2}"; do [[ ! -f $file ]] || { echo && cat "$file"; }; done
}

echo "SPDX-License-Identifier: Apache-2.0"
section Crema "$source_dir/LICENSE"

# C++ libraries with substantial code in their headers, except Boost, whose license exempts binaries.
# Shared libraries have their notices in their own packages.
for package in /usr/share/doc/{nlohmann-json3,libcli11,libcaf,libspdlog,libfmt,libxxhash}-dev; do
  section "${package##*/}" "$package/copyright"
done

section "The Rust standard library (MIT OR Apache-2.0, used under Apache-2.0)"
RUSTC=$rust/rustc "$rust/cargo" tree --workspace --locked --offline --manifest-path "$source_dir/core/base/rust/Cargo.toml" --edges normal,no-proc-macro \
  --prefix none --no-dedupe --format '{p} {l}' | grep -vE '^(crema-|$)' | sort -u |
  while read -r name version license; do
    copies=("${CARGO_HOME:-$HOME/.cargo}"/registry/src/*/"$name-${version#v}")
    section "$name $version ($license)" "${copies[0]:?the sources of $name are missing: build Crema first}"/{licen[sc]e,copyright,notice}*
  done

for license in "$build"/crema-web/node_modules/{,@*/}*/licen[sc]e*; do
  package=${license##*/node_modules/}
  [[ $package == *esbuild* ]] || section "${package%/*}" "$license"
done
