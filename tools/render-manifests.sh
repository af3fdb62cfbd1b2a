#!/usr/bin/env bash
# Renders deploy/kubernetes/*.yaml from the Helm chart, for deployments without Helm. Needs Go.
set -euo pipefail

cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../tests/kubernetes"
for example in node cluster; do
  go run . "../../deploy/helm/crema/examples/$example.yaml" >"../../deploy/kubernetes/$example.yaml"
done
