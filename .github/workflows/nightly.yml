# The sweeps that take too long for every change.
name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read

jobs:
  sweep:
    strategy:
      fail-fast: false
      matrix:
        command:
          - tests/extended golden::kafka_tools
          - tests/extended log_directory on_call::roll cli::chaos
          - .ci/run portability
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    env:
      KT_NIGHTLY: "1"
    steps:
      - uses: actions/checkout@v5
      - run: rustup toolchain install 1.100.1 --profile default && rustup default 1.100.1
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - run: ${{ matrix.command }}

  compat:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    env:
      RUSTUP_TOOLCHAIN: 1.100.1
      KT_COMPAT_JOBS: "4"
    steps:
      - uses: actions/checkout@v5
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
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
      - run: .ci/install jq libssl-dev zlib1g-dev
      - run: cargo build --locked --release
      - run: tests/compat/run all

  rehearsal:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    env:
      RUSTUP_TOOLCHAIN: 1.100.1
    steps:
      - uses: actions/checkout@v5
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - uses: Swatinem/rust-cache@v2
        with:
          shared-key: x86_64-linux
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: .ci/install busybox-static bash-static
      - run: python3 src/support/dist/binaries.py x86_64-linux
      - run: KT_BINARY=target/binaries/x86_64-linux/kt target/dist-tools/bin/python src/support/dist/test_release.py
