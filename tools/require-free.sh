#!/usr/bin/env bash
# Fails if an address is in use, and prints the listening process and a hint. Silent otherwise. run.sh calls it before building.
#   tools/require-free.sh HINT 127.0.0.1:8080 …
set -euo pipefail

hint=$1
shift
taken=0
for address in "$@"; do
  port=${address##*:}
  host=${address%:*}
  host=${host#[}
  host=${host%]}
  case "$host" in '' | 0.0.0.0) host=127.0.0.1 ;; ::) host=::1 ;; esac
  timeout 2 bash -c 'exec 3<>"/dev/tcp/$0/$1"' "$host" "$port" 2>/dev/null || continue
  taken=1
  # ss prints "… users:(("python3",pid=12,fd=3))". Only root sees other users' processes.
  who=$(ss -Hltnp "sport = :$port" 2>/dev/null | sed -n 's/.*(("\([^"]*\)",pid=\([0-9]*\).*/\1 \2/p' | head -n 1) || true
  if [[ -n $who ]]; then
    echo "Another process is listening on $address: ${who% *}, process ${who##* }. Stop it (kill ${who##* })$hint." >&2
  else
    echo "Another process is listening on $address. Stop it$hint." >&2
  fi
done
exit "$taken"
