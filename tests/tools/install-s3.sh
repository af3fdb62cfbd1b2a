#!/usr/bin/env bash
# Installs an S3 server of the tests from conda-forge, under build/s3/NAME. Silent if it is already installed. Needs micromamba.
#   tests/tools/install-s3.sh seaweedfs|rclone
set -euo pipefail

declare -A versions=([seaweedfs]=4.18 [rclone]=1.73.3)
package=$1=${versions[$1]}
prefix=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../.." && pwd)/build/s3/$1
[[ -f $prefix/installed && $(<"$prefix/installed") == "$package" ]] && exit 0
rm -rf "$prefix"
micromamba create --quiet --yes --prefix "$prefix" --override-channels --channel conda-forge "$package"
echo "$package" >"$prefix/installed"
