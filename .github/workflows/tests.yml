name: tests

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:
    inputs:
      all-parts:
        description: Also run every part of the integration tests
        type: boolean
        default: false

permissions:
  contents: read

jobs:
  checks:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:13
      # Machines mount overlays, which cannot lie on the overlay of the container.
      options: --privileged --init -v /var/lib/sirikata-cluster -v /var/cache/sirikata-cluster
    steps:
      - run: apt-get update -q && apt-get install -qy git && git config --system safe.directory '*'
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the tests run earlier releases
      - uses: actions/setup-python@v6 # reads .python-version
      - run: .ci/run

  list:
    if: inputs.all-parts
    runs-on: ubuntu-24.04
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v6 # reads .python-version
      - id: list
        run: python3 -c 'import json, tests.parts; print("parts=" + json.dumps(list(tests.parts.PARTS)))' >>"$GITHUB_OUTPUT"

  part:
    needs: list
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    container:
      image: debian:13
      options: --privileged --init -v /var/lib/sirikata-cluster -v /var/cache/sirikata-cluster
    steps:
      - run: apt-get update -q && apt-get install -qy git curl bzip2 && git config --system safe.directory '*'
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: actions/setup-python@v6 # reads .python-version
      - uses: mamba-org/setup-micromamba@v2 # for MinIO
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: .ci/install && .venv/bin/fab local.prepare --outbound
      - run: .venv/bin/python -m tests.proof --jobs=1 ${{ matrix.part }}
