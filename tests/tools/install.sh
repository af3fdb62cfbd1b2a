#!/usr/bin/env bash
# Installs the tools pinned by package-lock.json and requirements.txt under build/tools. Silent if they are already installed.
# Python tools go into python/, JavaScript tools into node_modules/. Both need the Debian packages of tools/install-deps.sh all.
# Java tools go into java/: openapi-generator, and in lib/ the dependencies of its generated client.
# Only the programs are extracted from Debian's prometheus package, because installing it would start a server.
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
tools="$here/../../build/tools"
locks=$(cd "$here" && { cat package-lock.json requirements.txt generated/pom.xml install.sh && pwd; } | sha256sum)  # a venv is not relocatable
[[ -f $tools/installed && $(<"$tools/installed") == "$locks" ]] && exit 0

# quietly NAME COMMAND...: shows the command's output only if it fails.
quietly() {
  local name=$1 log
  shift
  echo "Installing: $name" >&2
  log=$(mktemp)
  if ! "$@" >"$log" 2>&1; then
    tail -n 30 "$log" >&2
    echo "The test tools ($name) could not be installed." >&2
    rm -f "$log"
    exit 1
  fi
  rm -f "$log"
}

rm -rf "$tools"  # including leftovers of an interrupted run
mkdir -p "$tools"
cp "$here/package.json" "$here/package-lock.json" "$tools"
quietly npm npm --prefix "$tools" ci --no-audit --no-fund --ignore-scripts
quietly venv /usr/bin/python3 -m venv "$tools/python"
quietly pip "$tools/python/bin/pip" install -r "$here/requirements.txt"
# prometheus DIRECTORY: extracts prometheus and promtool, which is a separate package from Debian 13 on. A stale package index may refer to
# a file that no longer exists.
prometheus() (
  cd "$1" &&
    { apt-get -qq download prometheus || { apt-get -qq update && apt-get -qq download prometheus; }; } &&
    dpkg-deb -x prometheus_*.deb unpacked &&
    { [[ -f unpacked/usr/bin/promtool ]] || { apt-get -qq download promtool && dpkg-deb -x promtool_*.deb unpacked; }; } &&
    mv unpacked/usr/bin/{prometheus,promtool} . &&
    rm -r unpacked ./*.deb
)
quietly prometheus prometheus "$tools"
if command -v mvn >/dev/null; then
  quietly maven mvn -B -f "$here/generated/pom.xml" dependency:copy-dependencies "-DoutputDirectory=$tools/java/lib" \
    dependency:copy -Dartifact=org.openapitools:openapi-generator-cli:7.27.0 -Dmdep.stripVersion=true
  mv "$tools/java/lib/openapi-generator-cli.jar" "$tools/java"
fi
echo "$locks" >"$tools/installed"
