name: Test and package

on:
  push:
  pull_request:

permissions:
  contents: read

jobs:
  # One job for each suite of tests/suites. The lab needs namespaces and mounts, hence --privileged.
  test:
    name: ${{ matrix.suite }} on Debian ${{ matrix.debian }}
    runs-on: ubuntu-latest
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        debian: ["12"]
        suite:
          - quick
          - lint
          - simulator
          - explorer
          - models
          - failover
          - everyday
          - stock
          - month
          - scale
          - disturbances
          - intruders
          - storage
          - drbd
          - shared-disk
          - services
          - fencing
          - self-fencing
          - fence-setup
          - pool
          - pool-self-fencing
          - daemon
          - windows
          - winrm
          - migration
          - windows-setup
          - sanitizers
          - packages
          - debian-13
          - arm64
        include:
          - { debian: "13", suite: quick }
    container:
      image: debian:${{ matrix.debian }}
      options: --privileged --init
      volumes:
        - /opt/microsoft/powershell/7:/opt/powershell:ro # the runner's, because Debian has none
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends git ca-certificates
      - uses: actions/checkout@v4
      - run: chown -R root:root . && ln -s /opt/powershell/pwsh /usr/local/bin/pwsh
      - run: tools/test ${{ matrix.suite }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: results-${{ matrix.suite }}-debian-${{ matrix.debian }}
          path: build/results

  packages:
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
      - run: tools/package --lint ${{ matrix.kinds }}
      - uses: actions/upload-artifact@v4
        with:
          name: baton-debian-${{ matrix.debian }}
          path: build/packages/baton*
