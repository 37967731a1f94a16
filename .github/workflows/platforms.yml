name: Platforms

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  verify:
    strategy:
      fail-fast: false
      matrix:
        # Both are ARM64.
        system: [macos-26, ubuntu-26.04-arm]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - run: .ci/maven "$RUNNER_TEMP/maven" && echo "$RUNNER_TEMP/maven/bin" >>"$GITHUB_PATH"
      - name: Run the README's quick start
        timeout-minutes: 15
        run: |
          ./coterie dev --nodes 4 </dev/null >"$RUNNER_TEMP/dev.out" &
          dev=$!
          trap 'kill "$dev"; wait' EXIT
          until grep -qs '^ready ' "$RUNNER_TEMP/dev.out"; do
            kill -0 "$dev"
            sleep 1
          done
          curl -fsS -X PUT -H 'Coterie-N: 3' -H 'Coterie-W: 3' -H 'Content-Type: application/json' -d '["tea"]' \
            http://127.0.0.1:8101/v1/kv/carts/ann
          curl -fsS -H 'Coterie-R: 1' http://127.0.0.1:8102/v1/kv/carts/ann | grep -Fx '["tea"]'
          # A second command prints no shell errors, and does not build again.
          ./coterie --version 2>"$RUNNER_TEMP/errors"
          diff /dev/null "$RUNNER_TEMP/errors"
      - run: mvn -B verify
        if: ${{ !cancelled() }}
      # The default tier builds no packages.
      - run: mvn -B -DskipTests package
        if: ${{ !cancelled() }}

  # The runner has its own Docker and systemd, and reaches the registry of the real base images.
  hosts:
    runs-on: ubuntu-26.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # The newest release is built from the history.
          fetch-depth: 0
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - run: sudo git config --system --add safe.directory '*'
      - run: sudo env "JAVA_HOME=$JAVA_HOME" "PATH=$PATH" .ci/run long hosts -Dhosts.disposable=true
