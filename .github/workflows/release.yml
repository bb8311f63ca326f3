# Publishes a version: `git tag v1.2.3 && git push origin v1.2.3`. Cargo.toml must say the same version.
# PyPI and npm must trust this workflow (https://docs.pypi.org/trusted-publishers, https://docs.npmjs.com/trusted-publishers).
name: release
on:
  push:
    tags: ["v*.*.*"]
permissions: {}
env:
  GH_TOKEN: ${{ github.token }}
  KT_DIST_URL: ${{ github.server_url }}/${{ github.repository }}/releases/download/${{ github.ref_name }}

jobs:
  packages:
    runs-on: ubuntu-latest
    permissions:
      contents: write
      id-token: write
    steps:
      - uses: actions/checkout@v5
      - name: The tag is Cargo.toml's version
        run: grep -qx "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - name: Build, install and run all packages
        run: |
          sudo apt-get update
          sudo apt-get install --yes qemu-user-static busybox-static bash-static
          python3 src/dist/dist.py
          src/image/build target/x86_64-unknown-linux-musl/shipped/kt
          (cd target/dist && sha256sum kt-image.tar >> SHA256SUMS)
          python3 src/dist/test_dist.py
      - name: Run the image
        run: |
          docker load --input target/dist/kt-image.tar
          docker run --rm kt:latest kt dev --topic orders -- kt topics --describe --topic orders
      - name: Publish the files
        run: gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes target/dist/*
      - name: Let users of the action follow the major version
        run: |
          major=${GITHUB_REF_NAME%%.*}
          git tag --force "$major"
          git push --force origin "$major"
      - name: Collect the wheels
        run: mkdir wheels && cp target/dist/*.whl wheels
      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          packages-dir: wheels
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - name: Publish the npm package
        run: npm publish target/dist/kt-kafka-*.tgz

  # On machines that have never seen kt.
  try:
    needs: packages
    strategy:
      matrix:
        os: [ubuntu-latest, ubuntu-24.04-arm]
    runs-on: ${{ matrix.os }}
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
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
        with:
          repository: ${{ vars.HOMEBREW_TAP }}
          token: ${{ secrets.HOMEBREW_TAP_TOKEN }}
      - name: Update the formula
        run: |
          mkdir -p Formula
          curl -fsSL "$KT_DIST_URL/kt.rb" -o Formula/kt.rb
          git add Formula/kt.rb
          git -c user.name=kt -c user.email=kt@users.noreply.github.com commit -m "kt ${GITHUB_REF_NAME#v}"
          git push
