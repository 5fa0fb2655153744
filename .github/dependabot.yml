version: 2
updates:
  # Most devDependencies are bundled, and users can't update those themselves.
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    cooldown:
      default-days: 7
    groups:
      compatible:
        update-types: [minor, patch]
        # An update of lmdb needs the tests that CONTRIBUTING.md names.
        exclude-patterns: [lmdb]
    ignore:
      # These types are those of the oldest supported Node.js.
      - dependency-name: "@types/node"
        update-types: ["version-update:semver-major"]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
