name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.ref }}
  cancel-in-progress: true

jobs:
  ci:
    name: ${{ matrix.step }}
    strategy:
      fail-fast: false
      matrix:
        step: [lint, test, long, sim, address, thread, fuzz]
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    container:
      # The sources are formatted with Debian 12's clang-format and black.
      image: debian:12
      # The tests create network namespaces, mounts and sandboxes. --init reaps the processes that they orphan.
      options: --privileged --init
    steps:
      - name: Install git and make
        run: apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the tests build the oldest release from the history
      - name: Let git use the checkout, which belongs to the runner's user
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Let ThreadSanitizer start, which needs at most 28 random bits in addresses
        run: echo 28 >/proc/sys/vm/mmap_rnd_bits
      - run: .ci/run ${{ matrix.step }}
