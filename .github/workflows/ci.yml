# Runs each suite of `.ci/run all` as a job of its own.
name: CI
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
permissions:
  contents: read
jobs:
  list:
    runs-on: ubuntu-24.04
    outputs:
      suites: ${{ steps.list.outputs.suites }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        run: echo "suites=$(.ci/run --list)" >>"$GITHUB_OUTPUT"
  suite:
    needs: list
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.list.outputs.suites) }}
    env:
      SUITE: ${{ matrix.suite }}
      # Root and the runner's user must find the same peers.
      XDG_CACHE_HOME: /var/tmp/cache
    steps:
      - uses: actions/checkout@v4
        with:
          # The upgrade tests run earlier releases.
          fetch-depth: 0
      - uses: actions/setup-node@v4
        with:
          node-version: '^24.15'
      - uses: actions/setup-go@v5
        with:
          go-version: '1.26'
          cache: false
      - run: bash .github/prepare-runner.sh
      - uses: mamba-org/setup-micromamba@v2
      # The scripts that install the peers hold their versions. Each suite has a cache of its own, because it installs only its peers.
      - uses: actions/cache@v4
        with:
          path: ${{ env.XDG_CACHE_HOME }}/sigil
          key: peers-${{ matrix.suite }}-${{ hashFiles('scripts/setup*.sh', 'scripts/requirements-*.txt', 'integration/kubernetes/cluster/*.sh', 'integration/**/go.mod', 'integration/clients/build.sh') }}
      # One test restarts Docker, so the suite must start an engine of its own.
      - if: matrix.suite == 'compose'
        run: sudo systemctl stop docker.socket docker.service
      - if: matrix.suite == 'unit'
        run: .ci/run unit
      # Setup installs packages, and several suites create network namespaces.
      - if: matrix.suite != 'unit'
        run: sudo --preserve-env env "PATH=$PATH" .ci/run "$SUITE"
      # The cache is saved by the runner's user. Unpacked image layers would lose their owners and device files.
      - run: sudo rm -rf "$XDG_CACHE_HOME"/sigil/{docker/data,kubernetes/unpacked}
      - run: sudo mkdir -p "$XDG_CACHE_HOME" && sudo chown -R "$USER" "$XDG_CACHE_HOME"
  tarball:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: '^24.15'
      - run: npm ci && bash scripts/pack.sh
      - uses: actions/upload-artifact@v4
        with:
          name: tarball
          path: sigil-*.tgz
  # These runners have no Docker for Linux containers, and no cluster.
  sigil-command:
    needs: tarball
    runs-on: ${{ matrix.os }}
    strategy:
      fail-fast: false
      matrix:
        os: [macos-15, windows-2025]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: '^24.15'
      - uses: actions/download-artifact@v4
        with:
          name: tarball
      - run: npm install -g ./sigil-*.tgz
        shell: bash
      # In each system's own shell.
      - run: sigil help explain
      - run: kubectl-sigil --version
      - run: npm ci --ignore-scripts
      - run: node --test "cli/**/*.test.ts"
