#!/usr/bin/env bash
# Installs missing packages, builds, and runs the tests. The exit code is 0 only if every test passed.
#   ./test.sh                             rules, actors and their supervision, simulations, and the real program: HTTP API, kill -9, failover
#   ./test.sh -R storage                  in any mode, ctest's arguments select among that mode's tests
#   ./test.sh --all                       what CI runs: first tools/lint.sh, then also storage, Raft, the other unit tests and suites,
#                                         the browser, third-party tools and sanitizers
#   ./test.sh --soak                      every test, as each night: also more seeds and crashes, fuzzers, mutants, a model checker, the linters,
#                                         instruction counts, every page, containers, the installed package and Kubernetes. It resumes after an
#                                         interruption, and ends with a table of its pieces
set -euo pipefail

source_dir=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
build="$source_dir/build"
all= soak=
case ${1:-} in
  --all) all=yes && shift ;;
  --soak) soak=yes && shift ;;
  --help | -h) exec sed -n '2,/^[^#]/s/^# //p' "${BASH_SOURCE[0]}" ;;
esac
unset CREMA_TOKEN CREMA_URL CREMA_CONFIG  # these may point to the user's own node

say() { echo "$(date +%H:%M:%S) $*" >&2; }

slots=$((2 * $(nproc)))  # most suites wait more than they work, so two run on each processor

# run_ctest DIRECTORY [ctest arguments]
failed=
runner=("$source_dir/tests/progress.py" ctest --test-dir)
run_ctest() {
  "${runner[@]}" "$@" --output-on-failure --no-label-summary --no-tests=error -j "$slots" || failed=yes
  grep -sh '^Left out: ' "$1/Testing/Temporary/LastTest.log" | sort -u || true  # conftest.py writes these
}

# test_and_exit DIRECTORY [ctest arguments]. Short test cases and long suites are counted separately, so that the count shows the progress.
selection=("$@")
test_and_exit() {
  if [[ ${#selection[@]} -gt 0 ]]; then
    run_ctest "$@" -LE "$skipped_label" "${selection[@]}"
  elif [[ -n $soak ]]; then
    say "Steps 2 and 3 of 3: all tests. After an interruption, ./test.sh --soak resumes here."
    runner=("$source_dir/tests/soak.py")
    run_ctest "$@"
  else
    say "Step 2 of 3: the C++ test cases."
    run_ctest "$@" -L cases -LE "$skipped_label"
    say "Step 3 of 3: simulations, and suites that run the real program. Each counts as one test."
    run_ctest "$@" -LE "cases|$skipped_label"
  fi
  [[ -z $failed ]] || { say "Some tests failed. See the lists above." && exit 1; }
  say "All tests passed. The run took $((SECONDS / 60)) min $((SECONDS % 60)) s."
  exit 0
}

# Labels choose the tests (tests/CMakeLists.txt). tests/nightly.txt lists the nightly tests within Python suites.
if [[ -n $soak ]]; then skipped_label=none && unset CREMA_SKIP_NIGHTLY; else skipped_label=nightly && export CREMA_SKIP_NIGHTLY=yes; fi

if [[ -z $all$soak ]]; then
  say "Step 1 of 3: building. The first build takes several minutes; README.md has the times."
  "$source_dir/tools/install-deps.sh" test
  "$source_dir/tools/build.sh" release default_tests
  test_and_exit "$build/release" -L default
fi

say "Step 1 of 3: building. The first build for --all or --soak takes several times as long as that for the main tests."
if [[ -n $soak ]]; then "$source_dir/tools/install-deps.sh" soak; else "$source_dir/tools/install-deps.sh" all; fi
[[ ${#selection[@]} -gt 0 ]] || "$source_dir/tools/with-progress.sh" "Linting the new files" "$source_dir/tools/lint.sh"
"$source_dir/tools/with-progress.sh" "Installing the test tools" "$source_dir/tests/tools/install.sh" &
installing=$!
"$source_dir/tools/build.sh" release all bench polyglot || failed=yes  # the benchmarks only have to compile
wait "$installing"
"$source_dir/examples/polyglot/install.sh"
[[ -z $failed ]] || exit 1

# The test binaries for each sanitizer (tests/CMakeLists.txt): those that use threads, sockets, or memory allocated by C libraries.
sanitizers=(asan tsan)
asan_tests=(http:server outbound cluster:transport)
tsan_tests=(cluster:transport)
if [[ -n $soak ]]; then
  asan_tests+=(storage cluster:threads)
  tsan_tests+=(actors:threads http:server cluster:threads)
fi

# One ctest directory for everything: the release tests one by one, and each sanitizer as one test.
mkdir -p "$build/test"
tests="$build/test/CTestTestfile.cmake"
echo "subdirs(\"$build/release\")" >"$tests"

# gcc's thread sanitizer needs the address layout that some kernels randomise beyond what it can map.
fixed_layout=()
setarch -R true 2>/dev/null && fixed_layout=(setarch -R)

# add_run NAME PROCESSORS COMMAND...: adds a test that keeps so many processors busy.
add_run() {
  local name=$1 processors=$2
  shift 2
  printf 'add_test("%s"' "$name" >>"$tests"
  printf ' [==[%s]==]' "$@" >>"$tests"
  printf ')\nset_tests_properties("%s" PROPERTIES TIMEOUT 5400 COST 2000 PROCESSORS %s)\n' "$name" "$processors" >>"$tests"
}

for sanitizer in "${sanitizers[@]}"; do
  declare -n selected="${sanitizer}_tests"
  targets=("${selected[@]/:/_}")
  targets=("${targets[@]/%/_tests}")
  [[ -z $soak || $sanitizer != asan ]] || targets+=(fuzzers)
  "$source_dir/tools/build.sh" "$sanitizer" "${targets[@]}"
  add_run "sanitizers:$sanitizer" "$(nproc)" "${fixed_layout[@]}" ctest --test-dir "$build/$sanitizer" --output-on-failure --no-tests=error -j "$(nproc)" \
    -R "^($(IFS='|'; echo "${selected[*]}")):"
done
if [[ -n $soak ]]; then
  "$source_dir/tools/with-progress.sh" "Building the tree of the mutants" "$source_dir/tests/mutants/run.py" --build-only
  add_run mutants 1 "$source_dir/tests/mutants/run.py"
  add_run fuzzers 1 ctest --test-dir "$build/asan" --output-on-failure --no-tests=error -R '^fuzz: '
  # This test takes all slots, because other work on the machine raises the counts by more than their limit.
  add_run "instruction counts" "$slots" env CREMA_BIN="$build/release/crema" "$source_dir/bench/run.sh" count --check
fi

export ASAN_OPTIONS=${ASAN_OPTIONS:-detect_stack_use_after_return=1}
export UBSAN_OPTIONS=${UBSAN_OPTIONS:-halt_on_error=1:print_stacktrace=1:suppressions=$source_dir/tools/cmake/ubsan.supp}
export TSAN_OPTIONS=${TSAN_OPTIONS:-halt_on_error=1:suppressions=$source_dir/tools/cmake/tsan.supp}
test_and_exit "$build/test"
