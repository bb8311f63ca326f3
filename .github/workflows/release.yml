# Publishes a version: `git tag v1.2.3 && git push origin v1.2.3`. Cargo.toml must say the same version.
# PyPI and npm must trust this workflow. docs/development.md has the steps of the first release.
# The runners are pinned, because a newer image may lack a package: Ubuntu 26.04 has no qemu-user-static.
name: release
on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]
permissions: {}
env:
  GH_TOKEN: ${{ github.token }}
  KT_DIST_URL: ${{ github.server_url }}/${{ github.repository }}/releases/download/${{ github.ref_name }}
  IMAGE_REGISTRY: ghcr.io
  RUSTUP_TOOLCHAIN: 1.100.1

jobs:
  tag:
    runs-on: ubuntu-24.04
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v5
      - run: src/support/dist/release.sh check-tag

  binaries:
    needs: tag
    strategy:
      matrix:
        platform: [x86_64-linux, aarch64-linux, x86_64-macos, aarch64-macos, x86_64-windows]
        variant: ["", -sql]
    runs-on: ubuntu-24.04
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v5
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      # A tag sees only its own caches, and those of main, where nightly.yml fills that of x86_64-linux.
      - uses: Swatinem/rust-cache@v2
        with:
          shared-key: ${{ matrix.platform }}${{ matrix.variant }}
          cache-on-failure: true
      - run: .ci/install g++-mingw-w64-x86-64
      - run: python3 src/support/dist/binaries.py ${{ matrix.platform }}${{ matrix.variant }}
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.platform }}${{ matrix.variant }}
          path: target/binaries/${{ matrix.platform }}${{ matrix.variant }}

  # Nothing is published before the standard binaries for macOS and Windows have run on those systems.
  systems:
    needs: binaries
    strategy:
      matrix:
        include:
          - { os: macos-15, build: aarch64-macos }
          - { os: macos-15-intel, build: x86_64-macos }
          - { os: windows-2025, build: x86_64-windows }
    runs-on: ${{ matrix.os }}
    permissions:
      contents: read
    steps:
      - run: git config --global core.autocrlf false
      - uses: actions/checkout@v5
      - uses: actions/download-artifact@v8
        with:
          name: ${{ matrix.build }}
          path: built
      - shell: bash
        run: chmod +x built/* && KT_BINARY="$PWD/built/kt" tests/platforms/run

  packages:
    needs: systems
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v5
      # The versions with which ci.yml rehearses this job.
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
      - id: tools
        run: |
          rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
          .ci/install qemu-user-static busybox-static bash-static
      - uses: actions/download-artifact@v8
        with:
          path: target/binaries
      - run: src/support/dist/release.sh package-artifacts
      - run: python3 src/support/dist/test_dist.py Packages Jobs
      - id: kits
        run: python3 src/support/dist/test_dist.py Kits
      - run: KT_BINARY=target/binaries/x86_64-linux/kt python3 src/support/dist/test_installers.py
      - run: src/support/dist/release.sh test-image
      - run: src/support/dist/release.sh publish-files
      - run: src/support/dist/release.sh push-image

  # GitHub can refuse this push if the workflows have changed since the tag, so no other job depends on it.
  major-tag:
    needs: packages
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
      - run: src/support/dist/release.sh move-major-tag

  pypi:
    needs: packages
    strategy:
      fail-fast: false
      matrix:
        project: [kt-kafka, kt-kafka-sql]
    # PyPI accepts only one pending publisher for each workflow and environment.
    environment: ${{ matrix.project }}
    runs-on: ubuntu-24.04
    permissions:
      contents: read
      id-token: write
    steps:
      - run: gh release download "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --pattern "${PROJECT//-/_}-*.whl" --dir wheels
        env:
          PROJECT: ${{ matrix.project }}
      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          packages-dir: wheels

  # This job fails in the first release, because only a package that exists can trust a workflow. No job depends on it.
  npm:
    needs: packages
    runs-on: ubuntu-24.04
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: gh release download "$GITHUB_REF_NAME" --pattern 'npm-*.tgz' --dir target/npm
      - run: src/support/dist/publish-npm.sh target/npm "${GITHUB_REF_NAME#v}"

  # On machines that have never seen kt.
  try:
    needs: packages
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, ubuntu-24.04-arm, macos-15, windows-2025]
    runs-on: ${{ matrix.os }}
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v5
      - uses: ./
        with:
          broker: |
            --topic orders:3
            --topic payments
      - run: kt topics --describe --topic payments

  homebrew:
    needs: packages
    # A repository such as OWNER/homebrew-tap, and a token that may write to it.
    if: vars.HOMEBREW_TAP != ''
    runs-on: ubuntu-24.04
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v5
      - uses: actions/checkout@v5
        with:
          repository: ${{ vars.HOMEBREW_TAP }}
          token: ${{ secrets.HOMEBREW_TAP_TOKEN }}
          path: tap
      - run: src/support/dist/release.sh update-tap tap
