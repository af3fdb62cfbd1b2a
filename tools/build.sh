#!/usr/bin/env bash
# Configures a CMake preset and builds targets of it, showing ninja's progress, and the whole output only of what fails.
#   tools/build.sh release crema
set -euo pipefail

source_dir=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.." && pwd -P)
preset=$1
shift

mkdir -p "$source_dir/build"
# ./run.sh may still build in the background, and two runs of ninja would overwrite each other's files.
exec {lock}>"$source_dir/build/$preset.lock"
flock --nonblock "$lock" || "$source_dir/tools/with-progress.sh" "Waiting for another build of this checkout" flock "$lock"
# A build directory cannot be moved. ccache makes the rebuild fast.
cache="$source_dir/build/$preset/CMakeCache.txt"
if [[ -f $cache && ! $(sed -n 's/^CMAKE_HOME_DIRECTORY:INTERNAL=//p' "$cache") -ef $source_dir ]]; then
  echo "This checkout was copied or moved: rebuilding from scratch." >&2
  rm -rf "${cache%/*}"
fi
log="$source_dir/build/$preset-configure.log"
if ! (cd "$source_dir" && cmake --preset "$preset") >"$log" 2>&1; then
  cat "$log" >&2
  exit 1
fi

# The compiler is faster with huge pages.
export GLIBC_TUNABLES=${GLIBC_TUNABLES:-glibc.malloc.hugetlb=1}

targets=("$@")
[[ ${#targets[@]} -gt 0 ]] || targets=(all)
ninja=(ninja -C "$source_dir/build/$preset" -j "$(nproc)" "${targets[@]}")
# An up-to-date build prints nothing.
[[ $("${ninja[@]}" -n) == *'ninja: no work to do'* ]] && exit 0
# On a terminal, ninja has one line for its progress.
[[ -t 1 ]] && exec "${ninja[@]}"
exec "$source_dir/tools/with-progress.sh" "Building ${targets[*]} ($preset)" "${ninja[@]}"
