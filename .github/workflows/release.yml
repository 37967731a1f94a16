name: Release

on:
  push:
    tags: ['v[0-9]*']

# The files are attached to the run. Nothing is published.
permissions:
  contents: read

jobs:
  verify:
    uses: ./.github/workflows/ci.yml

  build:
    needs: verify
    runs-on: ubuntu-26.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # The script compares the sources with those that the long tests have passed.
          fetch-depth: 0
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
          # This JDK is bundled, and the runner's own copy may lack security fixes.
          check-latest: true
      - run: .ci/maven "$RUNNER_TEMP/maven" && echo "$RUNNER_TEMP/maven/bin" >>"$GITHUB_PATH"
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: sudo apt-get -q update && sudo apt-get -q -y install python3-build python3-setuptools python3-wheel
      - run: packaging/release.sh "${GITHUB_REF_NAME#v}"
        env:
          ALLOW_UNTESTED: ${{ vars.ALLOW_UNTESTED }}
      - uses: actions/upload-artifact@v7
        with:
          name: coterie-${{ github.ref_name }}
          path: target/release/*/*
          if-no-files-found: error
          compression-level: 0
