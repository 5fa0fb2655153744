name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
  schedule:
    - cron: "17 3 * * *"

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: ^26.15
          cache: npm
      - run: npm ci
      - run: npm test

  # A Mac as the administrator's machine: the local trial, and a release for Linux servers.
  macos:
    runs-on: macos-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: ^26.15
          cache: npm
      - run: brew install openssl@3 && echo "$(brew --prefix openssl@3)/bin" >>"$GITHUB_PATH"
      - run: npm ci
      - run: npm test
      - run: npm start -- init --yes
      - run: npm start -- status
      - run: npm start -- down
      - run: npm start -- program "$RUNNER_TEMP/quorate.tar.gz" --arch x64

  # All suites that a change has to pass, with the reference tools.
  full:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: node:26-bookworm
      # The tests boot servers in containers of their own.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v7
        with:
          # Upgrade tests build earlier releases from the history.
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
      - run: .ci/run

  # Every suite at the large size, in parts that fit a job's time limit.
  nightly:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        engine: [included, etcd]
        part: [1, 2, 3, 4, 5, 6, 7, 8]
    container:
      image: node:26-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
      - run: .ci/install --long && npm ci
      - run: |
          export PATH="$PATH:/opt/quorate-tools/bin"
          bash .ci/isolated npm test -- --suite=unit,integration,long --part=${{ matrix.part }}/8
        env:
          QUORATE_TOOLS: required
          QUORATE_TEST_ENGINE: ${{ matrix.engine }}
          QUORATE_TEST_SIZE: large
          QUORATE_TEST_SEED: ${{ github.run_number }}

  # Users' own audits can't see the bundled packages.
  audit:
    if: github.event_name == 'schedule' || github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: ^26.15
      - run: npm audit --include=dev

  # The other jobs use Debian's etcd. This one uses the version that new clusters get, downloaded as `deploy` does it.
  default-etcd:
    if: github.event_name == 'schedule' || github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    env:
      QUORATE_TEST_ENGINE: etcd
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          node-version: ^26.15
          cache: npm
      - run: npm ci
      - run: node scripts/default-etcd.ts "$RUNNER_TEMP/etcd" && echo "$RUNNER_TEMP/etcd" >>"$GITHUB_PATH"
      - run: >-
          npm test -- test/lifecycle/written.integration.test.ts
          test/wizard/operations/{apply,members,restore,rotation,users}/*.integration.test.ts
          test/wizard/operations/{apply/{bad-plan,record},members/{idle-cluster,preflight,restart},restore/{ended-access,membership,present-data},{rotation,users}/*}.long.test.ts
