name: Test and package

on:
  push:
  pull_request:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # A push runs "quick" and "lint", a tag "release" too, and the schedule all others. The lab needs namespaces and mounts,
  # hence --privileged.
  test:
    name: ${{ matrix.suite }} on Debian ${{ matrix.debian }}
    runs-on: ubuntu-latest
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        debian: ["12"]
        suite: ${{ fromJSON(startsWith(github.ref, 'refs/tags/v') && '["release"]' || (github.event_name == 'push' || github.event_name == 'pull_request') && '["quick"]' || '["release", "night", "coverage"]') }}
        include:
          - { debian: "13", suite: quick }
          - { debian: "12", suite: "lint" }
    container:
      image: debian:${{ matrix.debian }}
      options: --privileged --init
      volumes:
        - /opt/microsoft/powershell/7:/opt/powershell:ro # the runner's, because Debian has none
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends git ca-certificates
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The upgrade test builds earlier releases.
      - run: chown -R root:root . && ln -s /opt/powershell/pwsh /usr/local/bin/pwsh
      - uses: ./.github/toolchain
      - run: tools/test ${{ matrix.suite }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: results-${{ matrix.suite }}-debian-${{ matrix.debian }}
          path: build/results
      - if: matrix.debian == '13'
        run: build/tools/baton/baton preflight --script "$PWD/check.ps1"
      - if: matrix.debian == '13'
        uses: actions/upload-artifact@v4
        with:
          name: windows-check
          path: check.ps1

  # Baton's assumptions about Windows PowerShell 5.1. A service of Windows stands in for SmarterMail.
  windows:
    needs: test
    runs-on: windows-latest
    timeout-minutes: 10
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: windows-check
      - run: powershell.exe -ExecutionPolicy Bypass -File check.ps1 -Service EventLog -Pool DefaultAppPool -Port 135
        shell: cmd

  packages:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        include:
          - { debian: "12", kinds: deb rpm }
          - { debian: "13", kinds: deb image }
    container:
      image: debian:${{ matrix.debian }}
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/toolchain
      - run: tools/package --lint ${{ matrix.kinds }}
      - uses: actions/upload-artifact@v4
        with:
          name: baton-debian-${{ matrix.debian }}
          path: build/packages/baton*

  # A tag such as v3.2.0 becomes a release. The script .github/release has the steps.
  release-packages:
    if: startsWith(github.ref, 'refs/tags/v')
    needs: test
    runs-on: ubuntu-latest
    timeout-minutes: 60
    strategy:
      matrix:
        debian: ["12", "13"]
    container:
      image: debian:${{ matrix.debian }}
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/toolchain
      - run: chown -R root:root . && .github/release build "$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v4
        with:
          name: release-debian-${{ matrix.debian }}
          path: build/release

  release:
    needs: release-packages
    runs-on: ubuntu-latest
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with:
          pattern: release-debian-*
          merge-multiple: true
          path: build/release
      - run: .github/release attach "$GITHUB_REF_NAME"
        env:
          GH_TOKEN: ${{ github.token }}
