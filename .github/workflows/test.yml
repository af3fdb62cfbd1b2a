# The steps of .ci/run on a plain Debian 12: build, tests, sanitizers. The nightly run has every test and the fuzzers.
name: test
on:
  push: { branches: [main] }
  pull_request:
  schedule: [{ cron: "17 3 * * *" }]

permissions: { contents: read }

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: debian:12
      options: --privileged # the tests use containers and network namespaces, and boot systemd in a container
    env:
      CCACHE_DIR: ${{ github.workspace }}/.ccache
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v4
        with: { fetch-depth: 0 } # tools/lint.sh and the compatibility tests read the commit of version 0.1
      - uses: actions/cache@v4
        with:
          path: .ccache
          key: ccache-${{ github.sha }}
          restore-keys: ccache-
      - uses: mamba-org/setup-micromamba@v2 # for tests/tools/install-s3.sh and install-caddy.sh
        with: { init-shell: none }
      - run: git config --global --add safe.directory "$PWD"
      - if: github.event_name != 'schedule'
        run: .ci/run
      - if: github.event_name == 'schedule'
        run: |
          ./test.sh --soak
          cmake build/asan -DCREMA_FUZZ_SECONDS=240
          ctest --test-dir build/asan --output-on-failure --no-tests=error -R '^fuzz: ' -j 2

  lint: # clang-format, clang-tidy with the thread safety analysis, and the layering
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container: debian:12
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v4
      - run: git config --global --add safe.directory "$PWD"
      - run: tools/install-deps.sh all && tools/build.sh release check
