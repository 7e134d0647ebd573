name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 3 * * 1" # every Monday: the steps of `.ci/run all`
  workflow_dispatch: # the same, before a release

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  ci:
    name: ${{ matrix.step }}
    strategy:
      fail-fast: false
      matrix:
        step: >-
          ${{ fromJSON((github.event_name == 'push' || github.event_name == 'pull_request')
          && '["lint-changed", "test", "plain", "sample", "memory"]'
          || '["lint", "test", "plain", "long", "address", "thread", "sim", "fuzz"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: 180 # for the step `long` on two slow cores
    container:
      # Only the compilers of Debian 12 give the bytes of docs/lesson.html.
      image: debian:12
      # The tests create network namespaces, mounts and sandboxes. --init reaps the processes that they orphan.
      options: --privileged --init
    steps:
      - name: Install git and make
        run: apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the linters compare with the last release, and the tests build old ones
      - uses: ./.github/actions/toolchain
      - name: Let git use the checkout, which belongs to the runner's user
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Let ThreadSanitizer start, which needs at most 28 random bits in addresses
        run: echo 28 >/proc/sys/vm/mmap_rnd_bits
      - run: .ci/run ${{ matrix.step }}

  # The last step of `.ci/run all`. It runs outside a container, because it needs the runner's Docker.
  # It builds and starts one group, and so shows when a change of Debian's packages has broken the images.
  composition:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/toolchain
      - name: Check that Docker runs, because the test would skip itself otherwise
        run: docker info && docker compose version
      - run: make test-docker ONLY=docker_wings

  # A handout with a few solutions, and what the lab prints for them on Linux.
  handout:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    container: debian:12
    steps:
      - name: Install git and make
        run: apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v7
      - uses: ./.github/actions/toolchain
      - run: tools/setup build test languages windows
      - run: make lab
      - run: make windows
      - run: course/tests/e2e/ports/comparison.py prepare build/handout.zip
      - uses: actions/upload-artifact@v7
        with:
          name: handout
          path: build/handout.zip

  # The same handout must print the same on a student's system. On macOS, ./lab compiles with Apple's clang.
  ports:
    name: ${{ matrix.name }}
    needs: handout
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: windows, runner: windows-latest, lab: lab.exe }
          - { name: macos, runner: macos-latest, lab: sh lab }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          name: handout
      - uses: actions/setup-python@v7
        with:
          python-version: "3.12"
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: "17"
      - uses: actions/setup-node@v7
        with:
          node-version: "26"
      - run: python course/tests/e2e/ports/comparison.py check handout.zip ${{ matrix.lab }}
