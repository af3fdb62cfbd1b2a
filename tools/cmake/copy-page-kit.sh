#!/usr/bin/env bash
# Copies the page kit, which may be read-only, and installs its npm packages in the copy. Called by CMake.
#   copy-page-kit.sh KIT COPY [options of npm ci]
set -euo pipefail

kit=$1 copy=$2
mkdir -p "$copy"
find "$copy" -mindepth 1 -maxdepth 1 ! -name node_modules ! -name schema.d.ts -exec rm -rf {} +  # types.mjs writes the latter
tar -C "$kit" --exclude=./node_modules --exclude=./dist --exclude=./generic --mode=u+w -chf - . | tar -C "$copy" --no-same-owner -xf -
cd "$copy"

# Packages are installed only when package-lock.json has changed. The copy of that file is kept in node_modules, which `npm ci` removes
# first, so an interrupted installation is repeated.
installed=node_modules/.installed.json
if ! cmp -s package-lock.json "$installed"; then
  npm ci "${@:3}" --no-audit --no-fund --ignore-scripts --loglevel=error >npm-ci.log 2>&1 || { cat npm-ci.log >&2; exit 1; }
  cp package-lock.json "$installed"
fi
