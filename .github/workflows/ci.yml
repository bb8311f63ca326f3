# Runs the parts of .ci/run, which every change must pass, as parallel jobs. Also tests what differs on macOS and Windows.
name: ci
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    strategy:
      fail-fast: false
      matrix:
        part: [lint, test, extended, sweeps, portability]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
      # A newer Rust has new warnings, which would fail changes that did not cause them.
      - run: rustup toolchain install 1.100.1 --profile default && rustup default 1.100.1
      - uses: Swatinem/rust-cache@v2
        with:
          key: ${{ matrix.part }}
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          cache: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - run: .ci/run ${{ matrix.part }}

  # Apart from .ci/run, because a new advisory is not caused by the change that it meets.
  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
      - run: .ci/deny advisories

  systems:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-15, macos-15-intel, windows-2025]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    defaults:
      run:
        shell: bash
    steps:
      - run: git config --global core.autocrlf false
      - uses: actions/checkout@v5
      - run: rustup toolchain install 1.100.1 --profile minimal && rustup default 1.100.1
      - uses: Swatinem/rust-cache@v2
      - run: cargo build --locked
      - run: KT_BINARY="$PWD/target/debug/kt" tests/platforms/run
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - name: The examples of the Python kit
        run: |
          pip install './src/testing/python[test]'
          PATH="$PWD/target/debug:$PATH" pytest src/testing/python/tests/test_examples.py
