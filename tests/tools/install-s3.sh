#!/usr/bin/env bash
# Installs SeaweedFS from conda-forge under build/s3, as the S3 server of the tests. Silent if it is already installed. Needs micromamba.
set -euo pipefail

prefix=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../.." && pwd)/build/s3
[[ -x $prefix/bin/weed ]] || micromamba create --quiet --yes --prefix "$prefix" --override-channels --channel conda-forge seaweedfs=4.18
