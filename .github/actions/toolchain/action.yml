name: Toolchain
description: Makes GCC 16, Node.js 26 and black 26 the defaults. Debian 12 and Ubuntu 24.04 have older ones.
runs:
  using: composite
  steps:
    - uses: actions/setup-node@v7
      with:
        node-version: "26"
    - uses: mamba-org/setup-micromamba@v3
      with:
        micromamba-root-path: /opt/gcc
        environment-name: "16"
        create-args: gcc=16 black=26
        init-shell: none
    - name: Let cc use the system's headers and libraries
      shell: bash
      run: |
        printf '#!/bin/sh\nexec /opt/gcc/envs/16/bin/gcc --sysroot=/ "$@"\n' >"$RUNNER_TEMP/cc"
        $(command -v sudo) install "$RUNNER_TEMP/cc" /usr/local/bin/cc
        $(command -v sudo) ln -s /opt/gcc/envs/16/bin/black /usr/local/bin/
