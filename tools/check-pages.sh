#!/usr/bin/env bash
# Runs scripts of web/package.json on a copy of web/ and of the systems' pages, so that nothing is installed among the sources.
#   tools/check-pages.sh DIRECTORY types check test      types needs running nodes (web/types.mjs)
set -euo pipefail

source_dir=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.." && pwd)
directory=$1
shift
bash "$source_dir/tools/cmake/copy-page-kit.sh" "$source_dir/web" "$directory/web"
rm -rf "$directory/behaviors" "$directory/examples" "$directory/modules"
(cd "$source_dir" && tar -cf - modules/*/pages behaviors/*/pages behaviors/*/tests examples/cafe/pages examples/cafe/tests) | tar -C "$directory" -xf -
cd "$directory/web"
for script in "$@"; do npm run --silent "$script"; done
