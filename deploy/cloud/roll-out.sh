#!/usr/bin/env bash
# Gives the release "crema" another image, and keeps its other values. Only Helm may change the image: after `kubectl set image`, the
# next `helm upgrade` fails with a conflict. Fetches Helm where it is missing.
#   deploy/cloud/roll-out.sh REPOSITORY TAG
set -euo pipefail

if ! command -v helm >/dev/null; then
  archive=helm-v4.2.0-linux-amd64.tar.gz
  directory=$(mktemp -d)
  trap 'rm -rf "$directory"' EXIT
  (cd "$directory" && curl -fsS -O "https://get.helm.sh/$archive" -O "https://get.helm.sh/$archive.sha256sum" &&
    sha256sum --check "$archive.sha256sum" && tar -xzf "$archive")
  PATH=$directory/linux-amd64:$PATH
fi
helm upgrade crema "$(dirname -- "$0")/../helm/crema" --reset-then-reuse-values --set-string "image.repository=${1:?},image.tag=${2:?}"
kubectl rollout status statefulset/crema --timeout 10m
