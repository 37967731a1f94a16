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
        system: [macos-15, ubuntu-24.04-arm]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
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

  compose:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: docker compose up --build --wait
      - name: Write a value
        run: |
          docker compose exec -T n1 coterie status --wait-safe 2m
          curl -fsS -X PUT -H 'Content-Type: text/plain' -d hello http://127.0.0.1:8101/v1/kv/greetings/first
      - name: Read it from new containers
        run: |
          docker compose down
          docker compose up --wait
          docker compose exec -T n1 coterie status --wait-safe 2m
          curl -fsS http://127.0.0.1:8103/v1/kv/greetings/first | grep -Fx hello
      - run: docker compose logs
        if: failure()

  systemd:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - run: mvn -B -DskipTests -pl packaging -am package
      - name: Install the package, and write a value
        run: |
          echo "JAVA_HOME=$JAVA_HOME" | sudo tee /etc/default/coterie
          sudo env "JAVA_HOME=$JAVA_HOME" dpkg -i packaging/target/coterie_*_all.deb
          cd /
          sudo runuser -u coterie -- env "JAVA_HOME=$JAVA_HOME" coterie bootstrap \
            --config /etc/coterie/coterie.yaml --cluster n1=127.0.0.1:9101 --partitions 256
          sudo systemctl enable --now coterie
          curl -fsS --retry 60 --retry-delay 1 --retry-all-errors http://127.0.0.1:8101/health/ready
          coterie put greetings first hello
      - name: Read it after systemd has restarted the killed node
        run: |
          sudo systemctl kill --signal=KILL coterie
          curl -fsS --retry 60 --retry-delay 1 --retry-all-errors http://127.0.0.1:8101/health/ready
          coterie get greetings first | grep -Fx hello
      - name: Purge the package, which stops the node and keeps its data
        run: |
          sudo dpkg --purge coterie
          test "$(systemctl is-active coterie)" = inactive
          sudo test -f /var/lib/coterie/coterie.folder
      - run: sudo journalctl -u coterie --no-pager
        if: failure()
