# The parts of .ci/run in all four turns side by side, and the packages. The scripts install what they need.
name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        part: [slow]
        turn: [1, 2, 3, 4]
        include: # these parts are the same in every turn
          - {part: quick, turn: 1}
          - {part: threads, turn: 3}
          - {part: sanitize, turn: 4}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:bookworm
      # Tests leave servers to process 1, make namespaces, and start a container engine, whose files cannot lie on an overlay.
      options: --init --privileged --volume /tmp
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends git ca-certificates bzip2 libatomic1
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # tests read the commits of earlier releases
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: scripts/install-toolchain
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: .ci/run ${{ matrix.part }} --turn ${{ matrix.turn }}

  package:
    strategy:
      fail-fast: false
      matrix:
        debian: [bookworm, trixie]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container: debian:${{ matrix.debian }}
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends git ca-certificates bzip2 libatomic1
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: scripts/install-toolchain
      # The tarball of the older system runs on both.
      - run: scripts/package ${{ matrix.debian != 'bookworm' && '--only debs' || '' }}
      - uses: actions/upload-artifact@v4
        with:
          name: packages-${{ matrix.debian }}
          path: build/packages
          if-no-files-found: error
