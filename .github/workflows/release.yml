name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  # Includes the integration suite and, for a tag, the jobs audit and default-etcd.
  ci:
    uses: ./.github/workflows/ci.yml

  # A release must not install or recommend an etcd or Node.js that lacks published fixes.
  latest-releases:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: ^26.15
      - run: npm ci
      - run: node scripts/latest-releases.ts

  # Each architecture is built on its own kind of machine: an image gets that machine's C libraries.
  build:
    needs: [ci, latest-releases]
    strategy:
      matrix:
        include:
          - { architecture: x86_64, runner: ubuntu-24.04, files: "quorate-*" }
          # The npm package and its SBOM are published once.
          - { architecture: aarch64, runner: ubuntu-24.04-arm, files: "quorate-*-linux-*" }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # This Node.js goes into the archive, the Debian package and the image.
      - uses: actions/setup-node@v7
        with:
          node-version: ^26.15
          check-latest: true
      - name: Compare the tag with the package's version
        run: test "$GITHUB_REF_NAME" = "v$(jq -r .version package.json)"
      - run: npm ci
      - run: npm test
      - run: npm run release
      - name: Start a cluster from the archive
        working-directory: ${{ runner.temp }}
        run: |
          tar -xzf "$GITHUB_WORKSPACE"/dist/release/*-linux-${{ matrix.architecture }}.tar.gz
          ln -s opt/quorate/*/bin/quorate .
          ./quorate init --yes --dir trial
          ./quorate down --dir trial
      - uses: actions/upload-artifact@v6
        with:
          name: ${{ matrix.architecture }}
          path: dist/release/${{ matrix.files }}
          if-no-files-found: error

  # A job of its own, so that no dependency's code runs with the right to publish.
  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          merge-multiple: true
      - run: sha256sum quorate-* >SHA256SUMS
      - run: >-
          gh release create "$GITHUB_REF_NAME" ./* --verify-tag --title "Quorate ${GITHUB_REF_NAME#v}"
          --notes "Before you upgrade, read the [changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)."
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
