name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    name: ${{ matrix.part }}
    strategy:
      fail-fast: false
      matrix:
        part: [lint, bare, slow, packages, upgrades, pairs]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    # .ci/run installs Debian's packages, and tests the freno package in a chroot with its own mounts and network.
    container:
      image: debian:12
      options: --privileged --init
    steps:
      - run: apt-get update -q && apt-get install -y -q git curl ca-certificates bzip2 xz-utils unzip procps
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the test of upgrades builds an earlier release
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: mamba-org/setup-micromamba@v2 # for MySQL and the newest PostgreSQL
      - run: git config --global --add safe.directory "$PWD" && .ci/run ${{ matrix.part }}
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: test-reports-${{ matrix.part }}
          path: "**/target/*-reports"
