#!/usr/bin/env bash
# Builds the browser pages, of web/ and of each system, in a directory of their own, so that the sources stay as they are: DIRECTORY/web/dist.
# The same without the pages of systems is in DIRECTORY/web/generic. CMake runs it.
#   tools/build-pages.sh DIRECTORY
#   tools/build-pages.sh DIRECTORY check test     runs these scripts of package.json instead, with the development dependencies
set -euo pipefail

source_dir=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.." && pwd)
directory=$1
shift
needed=()
[[ $# -gt 0 ]] || needed=(--omit=dev)
mkdir -p "$directory/web"
cd "$directory"
rm -rf behaviors
find web -mindepth 1 -maxdepth 1 ! -name node_modules -exec rm -rf {} +
shopt -s nullglob
of_systems=("$source_dir"/behaviors/*/pages "$source_dir"/behaviors/*/tests)
tar -C "$source_dir" --exclude=web/node_modules --exclude=web/dist --exclude=web/generic -cf - web "${of_systems[@]#"$source_dir/"}" | tar -xf -
cd web

# Packages are fetched when the list of them has changed. It is kept where `npm ci` removes it first.
installed=node_modules/.installed.json
if ! cmp -s package-lock.json "$installed"; then
  npm ci "${needed[@]}" --no-audit --no-fund --ignore-scripts --loglevel=error >npm-ci.log 2>&1 || { cat npm-ci.log >&2; exit 1; }
  cp package-lock.json "$installed"
fi
for script in "${@:-build}"; do npm run --silent "$script"; done
