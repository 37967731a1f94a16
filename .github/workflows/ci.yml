name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      arguments:
        description: Arguments for .ci/run. Without any, all of its jobs run at once.
        type: string
        default: ''

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}-${{ inputs.arguments }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  verify:
    strategy:
      fail-fast: false
      matrix:
        arguments: >-
          ${{ fromJSON(inputs.arguments && format('[{0}]', toJSON(inputs.arguments))
          || '["job default", "job modules", "job cli-clients", "job cli-clusters", "job cli-rest"]') }}
    runs-on: ubuntu-latest
    timeout-minutes: 90
    # .ci/run installs Debian's packages as root. Tests kill processes, which init reaps, and Chromium needs /dev/shm.
    # The tests of a full disk mount a tmpfs, which Docker's default capabilities and AppArmor profile forbid.
    container:
      # Debian 12 has the oldest Python that the client supports, and the versions of black and mypy that check it.
      image: buildpack-deps:bookworm
      options: --init --shm-size=1g --cap-add=SYS_ADMIN --security-opt=apparmor=unconfined
    env:
      LANG: C.UTF-8
      ARGUMENTS: ${{ matrix.arguments }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # The long tests take released versions from the history.
          fetch-depth: 0
      # The checkout belongs to the runner's user, and tests run Git as root.
      - run: git config --system --add safe.directory '*'
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      # .ci/run installs SeaweedFS with it.
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - name: Run .ci/run
        shell: bash
        run: |
          read -ra words <<<"$ARGUMENTS"
          .ci/run "${words[@]}"
      - name: Print how to repeat the failure
        if: failure() || cancelled()
        run: |
          echo "::error title=To repeat this run::git fetch origin $GITHUB_SHA &&" \
            "git checkout $GITHUB_SHA && .ci/run $ARGUMENTS"
          # What a long part has recorded, to be committed.
          git --no-pager diff .ci/long-results.txt
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: test reports ${{ matrix.arguments }} (attempt ${{ github.run_attempt }})
          path: '**/target/surefire-reports'
