#!/usr/bin/env bash
# A placeholder for build/release/crema. The first ./run.sh copies this script there, and the linker replaces it with the complete program.
# A command for a running node is answered at once by crema-cafeteria. Any other command completes the build first.
here=$(dirname -- "$(readlink -f -- "$0")")
{  # bash reads this block before the file is replaced
  command=()
  for word in "${@:1:2}"; do [[ $word == -* ]] || command+=("$word"); done
  [[ $("$here/crema-cafeteria" "${command[@]}" --help 2>&1) != *--url* ]] || exec "$here/crema-cafeteria" "$@"
  echo "This command needs the complete program. The rest of its build may take a few minutes." >&2
  "$here/../../tools/build.sh" release crema >&2 && exec "$here/crema" "$@"
  exit 1
}
