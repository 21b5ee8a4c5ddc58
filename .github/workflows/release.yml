# A tag vX.Y.Z builds, tests and publishes the package. npm shows from which commit and workflow it comes (provenance).
name: release
on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+']
permissions:
  contents: read
  id-token: write
jobs:
  publish:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    environment: npm
    steps:
      - uses: actions/checkout@v6
      # Its npm, 11.5.1 or newer, publishes without a token.
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          check-latest: true
      - name: The tag is the version of package.json
        run: test "$GITHUB_REF_NAME" = "v$(node -p 'require("./package.json").version')"
      - name: No bundled package has a known vulnerability
        run: npm audit --package-lock-only --include=dev
      - run: npm run test:full
      - name: The package names this repository, which npm compares with the provenance
        run: npm pkg set repository.type=git repository.url="git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
      # Trusted publishing: npm knows this workflow, so there is no token to keep.
      - run: npm publish --provenance --access public
