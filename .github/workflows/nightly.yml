# This workflow has never run.
name: nightly

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

env:
  AWS_EC2_METADATA_DISABLED: "true"

jobs:
  seeds:
    runs-on: ubuntu-latest
    timeout-minutes: 240
    env:
      SIM: sim/Divvy.Simulation/bin/Release/net11.0/divvy-sim
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: dotnet build -c Release sim/Divvy.Simulation
      - name: New seeds of all workloads
        run: '"$SIM" random 10000 --jobs "$(nproc)"'
      - name: A million new programs
        if: ${{ !cancelled() }}
        run: |
          first=$((GITHUB_RUN_NUMBER * 10000 + 10000000))
          "$SIM" programs "$first..$((first + 3199))"

  mutants:
    runs-on: ubuntu-latest
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: dotnet build -c Release sim/Divvy.Simulation
      - run: sim/Divvy.Simulation/bin/Release/net11.0/divvy-sim mutants --jobs "$(nproc)"
      - if: ${{ !cancelled() }}
        run: cat artifacts/mutants/table.md >>"$GITHUB_STEP_SUMMARY"

  soak:
    strategy:
      fail-fast: false
      matrix:
        engine: [embedded, postgres]
        mode: ["", "--no-upgrades", "--survivor"]
    runs-on: ubuntu-latest
    container: debian:12
    timeout-minutes: 180
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates curl git libicu72 python3
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory '*'
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: eng/install-peers.sh --essential
      - run: sim/soak.sh --engine ${{ matrix.engine }} ${{ matrix.mode }} --duration 2h --seed "$((GITHUB_RUN_NUMBER * 1000))" --keep-going
      - if: ${{ failure() }}
        uses: actions/upload-artifact@v4
        with:
          name: soak-${{ matrix.engine }}${{ matrix.mode }}
          path: artifacts/soak
