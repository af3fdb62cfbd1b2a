#!/usr/bin/env bash
# Runs a long command, and reports progress on stderr every 20 seconds. Shows the command's output only if it fails, and exits with its exit
# code.
#   tools/with-progress.sh "Building crema" ninja crema
# The reported progress is the command's last line of output. A line like ninja's "[12/60] …" is reported as a count of steps. Steps take
# from a moment to minutes, so no remaining time is estimated.
set -uo pipefail

what=$1
shift
every_s=${CREMA_PROGRESS_S:-20}
log=$(mktemp)
trap 'rm -f "$log"' EXIT

duration() { if (($1 < 60)); then echo "$1 s"; else echo "$(($1 / 60)) min $(($1 % 60)) s"; fi; }

how_far() {
  local line
  line=$(tail -c 2000 "$log" | tr '\r' '\n' | grep -v '^ *$' | tail -n 1 | cut -c -100)
  if [[ $line =~ ^\[([0-9]+)/([0-9]+)\] ]]; then
    printf '%s of %s steps' "${BASH_REMATCH[1]}" "${BASH_REMATCH[2]}"
  else
    printf '%s' "$line"
  fi
}

# Reports progress until its input closes, which happens when this process exits for any reason.
speak() {
  until read -rt "$every_s" || (($? <= 128)); do echo "$what: $(duration "$SECONDS"). $(how_far)" >&2; done
}
exec {ended}> >(speak)
speaker=$!
"$@" >"$log" 2>&1 {ended}>&-
code=$?
exec {ended}>&-
wait "$speaker"
((code == 0)) || grep -v '^\[[0-9]*/[0-9]*\] ' "$log" >&2
exit "$code"
