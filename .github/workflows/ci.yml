name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 3 * * *"

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    strategy:
      matrix:
        node: [20, 22, 24]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      - run: npm ci
      - run: npm test
      - run: npm run test:slow

  # All suites that a change has to pass, with the reference tools. At night also the long ones.
  full:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: node:24-bookworm
      # The tests boot servers in containers of their own.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
        with:
          # Upgrade tests build earlier releases from the history.
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run
      - if: github.event_name == 'schedule'
        uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
      - if: github.event_name == 'schedule'
        run: .ci/install --long && PATH="$PATH:/opt/quorate-tools/bin" npm run test:release
        env:
          QUORATE_JUDGES: required
