# Builds the packages, tests each on its own system, and drafts a release with checksums.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

defaults:
  run:
    shell: bash

env:
  RUSTUP_TOOLCHAIN: "1.95.0"

jobs:
  webapp:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component rust-src
      - uses: mamba-org/setup-micromamba@v2
      - run: |
          cargo xtask webapp
          tar -czf ourspace-webapp.tar.gz -C target webapp
      - uses: actions/upload-artifact@v4
        with:
          name: webapp
          path: ourspace-webapp.tar.gz
          if-no-files-found: error

  package:
    needs: webapp
    strategy:
      fail-fast: false
      matrix:
        include:
          - { runner: ubuntu-24.04, target: x86_64-unknown-linux-gnu }
          - { runner: ubuntu-24.04-arm, target: aarch64-unknown-linux-gnu }
          - { runner: ubuntu-24.04, target: x86_64-pc-windows-gnu }
          - { runner: macos-15, target: aarch64-apple-darwin }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 180
    env:
      TARGET: ${{ matrix.target }}
      OURSPACE_WEBAPP: webapp
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with:
          name: webapp
      - run: tar -xzf ourspace-webapp.tar.gz
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --target "$TARGET"
      - if: contains(matrix.target, 'windows')
        run: sudo apt-get update && sudo apt-get install -y gcc-mingw-w64-x86-64-win32 nasm nsis
      - if: runner.os == 'Linux'
        run: cargo xtask dist --target "$TARGET"
      - if: runner.os == 'macOS'
        run: cargo xtask dist
      - if: ${{ !contains(matrix.target, 'windows') }}
        run: |
          tar -xf target/packages/*.tar.* -C "$RUNNER_TEMP" --strip-components=1
          sh xtask/dist/smoke.sh "$RUNNER_TEMP/bin/ourspace"
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.target }}
          path: target/packages/ourspace*
          if-no-files-found: error

  native:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, windows-2025, macos-15]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 180
    env:
      CARGO_PROFILE_DEV_DEBUG: "0"
      AWS_LC_SYS_PREBUILT_NASM: "1"
    steps:
      - uses: actions/checkout@v4
      - if: runner.os == 'Windows'
        run: echo "RUSTUP_TOOLCHAIN=$RUSTUP_TOOLCHAIN-x86_64-pc-windows-gnu" >> "$GITHUB_ENV"
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --no-self-update
      - run: cargo test --locked -p ourspace-platform
      - run: cargo build --locked -p ourspace -p ourspace-platform
      - run: sh xtask/dist/smoke.sh target/debug/ourspace
      - if: runner.os == 'Linux'
        # Ubuntu's AppArmor forbids the user namespace in which the tests mount a small disk.
        run: |
          sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
          cargo xtask test --quick

  installer:
    needs: package
    runs-on: windows-2025
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with:
          name: x86_64-pc-windows-gnu
      - run: |
          ./ourspace-*-windows.exe //S
          folder=$(cygpath "$LOCALAPPDATA")/Programs/OurSpace
          sh xtask/dist/smoke.sh "$folder/ourspace.exe"
          "$folder/uninstall.exe" //S
          while [ -e "$folder/ourspace.exe" ]; do sleep 1; done

  publish:
    if: github.ref_type == 'tag'
    needs: [package, native, installer]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          merge-multiple: true
      - run: |
          sha256sum ourspace* > SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft --notes "See CHANGELOG.md." ourspace* SHA256SUMS
        env:
          GH_TOKEN: ${{ github.token }}
