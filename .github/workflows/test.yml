name: Test and package

on:
  push:
  pull_request:

permissions:
  contents: read

jobs:
  # The lab needs namespaces and mounts, hence --privileged.
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        debian: ["12", "13"]
    container:
      image: debian:${{ matrix.debian }}
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
      - run: tools/test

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
