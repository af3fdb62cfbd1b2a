#!/usr/bin/env bash
# Prints a version's section of CHANGELOG.md.
#   tools/release-notes.sh 0.1.0
set -euo pipefail

version=${1:?specify the version: tools/release-notes.sh 0.1.0}
changelog=$(dirname -- "${BASH_SOURCE[0]}")/../CHANGELOG.md
notes=$(awk -v wanted="[$version]" '/^## / { found = ($2 == wanted); next } found' "$changelog")
if [[ -z $notes ]]; then
  echo "CHANGELOG.md has no heading \"## [$version]\". Rename \"## [Unreleased]\" before you tag the release." >&2
  exit 1
fi
echo "$notes"
