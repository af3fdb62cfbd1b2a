#!/usr/bin/env bash
# Installs the Kafka clients pinned in clients/ under build/kafka, and compiles their readers. Silent if they are already installed.
#   modules/kafka/tests/install.sh python node java      also available: tools, flink, go
set -euo pipefail

clients=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/clients" && pwd)
build="$clients/../../../../build/kafka"
mkdir -p "$build"
exec 9>"$build/lock" && flock 9

install() {
  local kind=$1 to=$2
  case $kind in
    python) /usr/bin/python3 -m venv "$to/venv" && "$to/venv/bin/pip" install --target "$to/packages" -r requirements.txt ;;
    node) cp package*.json "$to" && npm --prefix "$to" ci --no-audit --no-fund --ignore-scripts ;;
    go) go build -buildvcs=false -o "$to/reader" . ;;
    *) mvn -B dependency:copy-dependencies "-DoutputDirectory=$to" "-DmarkersDirectory=$to" && javac -proc:none -cp "$to/*" -d "$to" ./*.java ;;
  esac
}

for kind in "$@"; do
  cd "$clients/$kind"
  pins=$(cat ./*.* | sha256sum)
  [[ -f $build/$kind/installed && $(<"$build/$kind/installed") == "$pins" ]] && continue
  echo "Installing Kafka's clients: $kind" >&2
  rm -rf "${build:?}/$kind"
  mkdir "$build/$kind"
  if ! said=$(install "$kind" "$build/$kind" 2>&1); then
    tail -n 30 <<<"$said" >&2
    exit 1
  fi
  echo "$pins" >"$build/$kind/installed"
done
