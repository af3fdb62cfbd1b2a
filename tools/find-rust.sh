#!/usr/bin/env bash
# Prints the directory of the first cargo and rustc that are new enough for core/base/rust. Prefers the distribution's toolchain.
#   tools/find-rust.sh
set -uo pipefail

needed=1.85  # must match core/base/rust/Cargo.toml
for cargo in /usr/bin/cargo /usr/lib/rust-*/bin/cargo "$(command -v cargo)"; do
  [[ -x $cargo && -x ${cargo%/*}/rustc ]] || continue
  read -r _ version _ < <("$cargo" --version 2>/dev/null)
  [[ $(printf '%s\n' "$needed" "${version:-0}" | sort -V | head -n 1) == "$needed" ]] && { echo "${cargo%/*}"; exit; }
done
echo "Rust $needed or newer was not found." >&2
exit 1
