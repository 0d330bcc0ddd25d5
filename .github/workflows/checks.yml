# Runs .ci/run on each change, and each part of .ci/nightly once a day.
name: checks

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-latest
    outputs:
      commands: ${{ steps.list.outputs.commands }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        run: |
          {
            echo .ci/run
            if [[ $GITHUB_EVENT_NAME =~ schedule|workflow_dispatch ]]; then
              sed -n 's|^\([a-z]*\): .*|.ci/nightly \1|p' .ci/parts
            fi
          } | jq --raw-input --null-input --raw-output '"commands=\([inputs])"' >>"$GITHUB_OUTPUT"

  check:
    needs: list
    # The part `deep` needs at least 9 GB of memory. GitHub's standard runners have only 8 GB in a
    # private repository, so set the variable DEEP_RUNNER there to the label of a larger runner.
    runs-on: ${{ endsWith(matrix.command, ' deep') && vars.DEEP_RUNNER || 'ubuntu-latest' }}
    # tools/install needs Debian's packages.
    container:
      image: rust:1.100-bookworm
      # The parts `nodes` and `faults` mount file systems and make network namespaces.
      options: >-
        --init --shm-size 1g
        ${{ (endsWith(matrix.command, ' nodes') || endsWith(matrix.command, ' faults')) && '--privileged' || '' }}
    strategy:
      fail-fast: false
      matrix:
        command: ${{ fromJSON(needs.list.outputs.commands) }}
    steps:
      - uses: actions/checkout@v4
        with:
          # tools/check-released-programs and the tests of upgrades read earlier commits.
          fetch-depth: 0
      - uses: actions/setup-node@v4
        with:
          node-version-file: tools/page/package.json
      - run: git config --global safe.directory '*' && rustup component add clippy rustfmt
      - run: ${{ matrix.command }}
