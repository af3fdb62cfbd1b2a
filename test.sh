#!/usr/bin/env bash
# Installs what is missing, builds, and runs the tests that protect a change: rules, storage, actors, cluster, contracts of all systems, crashes,
# drills, the simulation, and the pages' main flows. Ends with ctest's summary; exit code 0 only if every test passed.
#   ./test.sh [ctest arguments]           ./test.sh -R storage
#   ./test.sh --all                       also the console, sanitizers, foreign tools, PostgreSQL, and the tutorial against the installed library
#   ./test.sh --soak                      every test, as each night: also thousands of seeds, many crashes, a million events for each of Kafka's
#                                         clients, 10,000 paid orders, fuzzers, every page, containers, the installed package and Kubernetes
set -euo pipefail

source_dir=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
build="$source_dir/build"
all= soak=
case ${1:-} in
  --all) all=yes && shift ;;
  --soak) soak=yes && shift ;;
esac
unset CREMA_TOKEN CREMA_URL CREMA_CONFIG  # of the node that somebody has tried in this terminal

say() { echo "$(date +%H:%M:%S) $*" >&2; }

# run_tests DIRECTORY [ctest arguments]. Most suites wait more than they work, so two run on each processor.
failed=
run_tests() {
  "$source_dir/tests/progress.py" ctest --output-on-failure -j $((2 * $(nproc))) --test-dir "$@" || failed=yes
  grep -sh '^Left out: ' "$1/Testing/Temporary/LastTest.log" | sort -u || true  # conftest.py writes these
}

# What only --all runs, and what only --soak runs, by the names of the tests. tests/nightly.txt does the same within the Python suites.
rest='^(web:(systems|freshness|console)$|tools:|containers$|packages$|kubernetes$|postgresql$|builds$|nested$|schema$|bench$|readme$|library$)'
soaks='^(simulation: (1000|900|300|100 seeds of large)|contract:replicas|library:subproject|kafka$|crash$|payments:proof$|tools:schemathesis$)'
soaks+='|^tools:(breakfast|hotel|preorder|rewards)$|^actors:faults: given any link|^actors:(kill|stopped context|failing disk): given orders being canceled'
soaks+='|^actors:(kill|stopped context): given orders being placed'
soaks+='|^sim:(shards: given replicas that move among five|simulation: given a rule is broken)'
if [[ -n $soak ]]; then unset CREMA_SKIP_NIGHTLY; else export CREMA_SKIP_NIGHTLY=yes; fi

say "The first run takes some 35 minutes on two processors, half of them for building. With --all some 50, and with --soak hours."
"$source_dir/tools/install-deps.sh" test
"$source_dir/tools/with-progress.sh" "Installing the test tools" "$source_dir/tests/tools/install.sh" &
installing=$!
targets=(everyday_tests)
[[ -z $all$soak ]] || targets+=(all bench)  # the benchmarks only have to compile
"$source_dir/tools/build.sh" release "${targets[@]}" || failed=yes
wait "$installing"
[[ -z $failed ]] || exit 1
if [[ -z $all$soak ]]; then
  run_tests "$build/release" --no-tests=error -E "$rest|$soaks" "$@"
  [[ -z $failed ]]
  exit
fi

# What runs under each: the tests of a folder, or of one file or room of it that has a binary of its own (tests/CMakeLists.txt). Of the
# actors' tests those with many threads, of http's and the cluster's those with sockets; the others run on one thread. outbound's handle
# what C libraries allocate.
sanitizers=(asan tsan)
asan_tests=(http:server outbound cluster:links)
tsan_tests=(cluster:links)
chosen=(-E "$soaks")
if [[ -n $soak ]]; then
  asan_tests+=(storage cluster:threads)
  tsan_tests+=(actors:threads http:server cluster:threads)
  chosen=()
fi

# One ctest run over everything, so that no processor waits for the last long suite: the release tests one by one, and each sanitizer as one test.
mkdir -p "$build/test"
tests="$build/test/CTestTestfile.cmake"
echo "subdirs(\"$build/release\")" >"$tests"

# gcc's thread sanitizer needs the address layout that some kernels randomise beyond what it can map.
fixed_layout=()
setarch -R true 2>/dev/null && fixed_layout=(setarch -R)

# add_run NAME COMMAND...: one test more.
add_run() {
  local name=$1
  shift
  printf 'add_test("%s"' "$name" >>"$tests"
  printf ' [==[%s]==]' "$@" >>"$tests"
  printf ')\nset_tests_properties("%s" PROPERTIES TIMEOUT 2700 RUN_SERIAL TRUE)\n' "$name" >>"$tests"
}

for sanitizer in "${sanitizers[@]}"; do
  declare -n selected="${sanitizer}_tests"
  targets=("${selected[@]/:/_}")
  targets=("${targets[@]/%/_tests}")
  [[ -z $soak || $sanitizer != asan ]] || targets+=(fuzzers)
  "$source_dir/tools/build.sh" "$sanitizer" "${targets[@]}"
  add_run "$sanitizer" "${fixed_layout[@]}" ctest --test-dir "$build/$sanitizer" --output-on-failure --no-tests=error -j "$(nproc)" \
    -R "^($(IFS='|'; echo "${selected[*]}")):"
done
[[ -z $soak ]] || add_run fuzz ctest --test-dir "$build/asan" --output-on-failure --no-tests=error -R '^fuzz: ' -j 2

export ASAN_OPTIONS=${ASAN_OPTIONS:-detect_stack_use_after_return=1}
export UBSAN_OPTIONS=${UBSAN_OPTIONS:-halt_on_error=1:print_stacktrace=1}
export TSAN_OPTIONS=${TSAN_OPTIONS:-halt_on_error=1:suppressions=$source_dir/tools/cmake/tsan.supp}
run_tests "$build/test" --no-tests=error "${chosen[@]}" "$@"
[[ -z $failed ]]
