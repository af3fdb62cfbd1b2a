#!/usr/bin/env bash
# Writes the source archive for FetchContent: the files tracked by git, and the built generic pages in web/generic.
#   tools/pack-source.sh BUILD_DIRECTORY ARCHIVE.tar.gz
set -euo pipefail

source_dir=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.." && pwd)
build=$(cd -- "$1" && pwd)
git -C "$source_dir" ls-files -z |
  tar --create --sort=name --owner=0 --group=0 --numeric-owner --mode=go=rX --mtime="@$(git -C "$source_dir" log -1 --format=%ct)" \
    --transform='s,^,crema/,S' -C "$source_dir" --null --files-from=- -C "$build" web/generic | gzip -n >"$2"
