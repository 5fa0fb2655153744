name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # This Node.js goes into the archive, the Debian package and the image.
      - uses: actions/setup-node@v7
        with:
          node-version: 24
          check-latest: true
      - name: Compare the tag with the package's version
        run: test "$GITHUB_REF_NAME" = "v$(jq -r .version package.json)"
      - run: npm ci
      - run: npm test
      - run: npm run release
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: dist/release/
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
          name: release
      - run: sha256sum --check SHA256SUMS
      - run: >-
          gh release create "$GITHUB_REF_NAME" ./* --verify-tag --title "Quorate ${GITHUB_REF_NAME#v}"
          --notes "Before you upgrade, read the [changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)."
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
