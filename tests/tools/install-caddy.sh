#!/usr/bin/env bash
# Installs Caddy from conda-forge under build/caddy. Silent if it is already installed. Needs micromamba.
set -euo pipefail

prefix=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../.." && pwd)/build/caddy
[[ -x $prefix/bin/caddy ]] || micromamba create --quiet --yes --prefix "$prefix" --override-channels --channel conda-forge caddy=2.11
