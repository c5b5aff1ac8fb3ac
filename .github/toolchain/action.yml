name: Toolchain
description: Puts GCC, CMake and Node.js from conda-forge into the PATH of a Debian container, whose own are too old.

runs:
  using: composite
  steps:
    - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates
      shell: bash
    - uses: mamba-org/setup-micromamba@v2 # also for the Lua language server
    - run: tools/toolchain install /opt/toolchain cc cmake node && echo /opt/toolchain/bin >>"$GITHUB_PATH"
      shell: bash
