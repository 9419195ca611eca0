name: CI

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
  check:
    name: Verify, default tier, system tier
    if: github.event_name != 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    concurrency:
      group: check-${{ github.ref }}
      cancel-in-progress: ${{ github.event_name == 'pull_request' }}
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - run: .ci/run

  long:
    name: Long tier
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The test of upgrades builds the first version from the history.
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - name: Install the programs of Kubernetes
        uses: mamba-org/setup-micromamba@v2
        with:
          environment-name: kube
          create-args: --channel conda-forge etcd kubernetes-server=1.34.3 kubernetes-client=1.34.3 kubernetes-helm=4.2.0
          init-shell: none
      - run: echo "$MAMBA_ROOT_PREFIX/envs/kube/bin" >>"$GITHUB_PATH"
      # Only root can make the network namespaces in which tests cut regions off.
      - run: sudo env "PATH=$PATH" "DOTNET_ROOT=$DOTNET_ROOT" ./geo test long --install
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: kubernetes-logs
          path: artifacts/kubernetes
      - name: Simulate new seeds
        run: sudo env "PATH=$PATH" "DOTNET_ROOT=$DOTNET_ROOT" "GEO_SEED=${GITHUB_RUN_NUMBER}0001" GEO_FACTOR=10 ./geo test default .SeedTests

  coverage:
    name: Coverage map for ./geo check
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: ./geo check --record
      - uses: actions/upload-artifact@v4
        with:
          name: coverage-map
          path: Tests/coverage-map.json
