name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  long:
    strategy:
      fail-fast: false
      matrix:
        # The parts of the long tier, as in CONTRIBUTING.md. "hosts" needs a whole machine, and is in platforms.yml.
        part:
          - storage-crashes
          - disk-damage
          - damaged-nodes
          - ordinary-seeds
          - sick-nodes
          - ring-changes
          - strong-keys
          - consensus
          - collections
          - regions
          - properties
          - fuzzing
          - mutations
          - soak
          - porcupine
          - processes
          - end-to-end
          - tools
          - load
          - limits
          - upgrades
          - deployment
    uses: ./.github/workflows/ci.yml
    with:
      # Each run has a million seeds of its own, and keeps them when it is repeated.
      arguments: long ${{ matrix.part }} -Dseeds.first=${{ github.run_number }}000000
