#!/usr/bin/env bash
# Builds the payment sandbox if its sources have changed, and prints the program's path.
#   tools/build-sandbox.sh
set -euo pipefail

source_dir=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.." && pwd)
"$source_dir/tools/build.sh" release crema-sandbox >&2
echo "$source_dir/build/release/crema-sandbox"
