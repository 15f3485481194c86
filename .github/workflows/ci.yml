name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  ok:
    name: The README's test command, without root or other programs
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: npx -y "deno@$(node -p 'require("./package.json").config.deno')" task ok --no-skipped

  gate:
    name: The gate on Linux, part ${{ matrix.shard }}
    strategy:
      fail-fast: false
      matrix:
        shard: [1/3, 2/3, 3/3]
    runs-on: ubuntu-latest
    # .ci/run names Debian's packages. Tests make network namespaces and mount file systems.
    container:
      image: node:20-bookworm
      options: --privileged --init
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
        with:
          # The tests of upgrades take earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run --shard=${{ matrix.shard }} --without-vectors

  exhaustive:
    name: Every repetition of the gate's scenarios
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    container:
      image: node:20-bookworm
      options: --privileged --init
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run --exhaustive --without-vectors

  long:
    name: The long tests on Linux
    # They run after the exhaustive tests, even if those have failed.
    needs: exhaustive
    if: ${{ !cancelled() && needs.exhaustive.result != 'skipped' }}
    runs-on: ubuntu-latest
    container:
      image: node:20-bookworm
      options: --privileged --init
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # .ci/run takes MinIO and the newest S3 programs from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: .ci/run --long --without-vectors

  advisories:
    name: Known vulnerabilities in dependencies
    # A called workflow sees its caller's event, which for a release is the push of a tag.
    if: >-
      github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' ||
      github.ref_type == 'tag'
    runs-on: ubuntu-latest
    container: node:20-bookworm
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: npm install --global "deno@$(node -p 'require("./package.json").config.deno')"
      - run: deno audit --lock=tests/deno.lock

  node:
    name: A node and sync on ${{ matrix.os }}
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 22
      - run: npm install --global "$(npm pack --silent)"
      - run: bash .ci/one-node
