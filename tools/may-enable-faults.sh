#!/usr/bin/env bash
# Succeeds if ./run.sh may enable fault injection on a node with these settings: nobody has set faults.enabled, the node listens only on
# loopback addresses, and no setting prepares it for clients on other machines.
#   tools/may-enable-faults.sh CREMA [crema serve arguments]
set -euo pipefail

# Errors are discarded here, because `crema serve` reports an invalid setting afterwards.
explained=$("$1" config explain "${@:2}" 2>/dev/null)
changed=$(grep -E '^[A-Za-z.]+ = ' <<<"$explained" | grep -v '    (default)$' || true)

! grep -E '^(faults\.enabled|http\.trustedProxies|security\.[A-Za-z]+|(http|kafka|cluster)\.listen) = ' <<<"$changed" |
  grep -vE '\.listen = (127\.[0-9.]+:|localhost:|\[::1\]:|\(empty\))' >/dev/null
