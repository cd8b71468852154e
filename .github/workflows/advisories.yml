name: Advisories

on:
  schedule:
    - cron: '47 0 * * *'
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  scan:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Scan the libraries for advisories
        run: |
          micromamba create --yes --prefix "$RUNNER_TEMP/osv" --override-channels --channel conda-forge osv-scanner=2
          PATH=$RUNNER_TEMP/osv/bin:$PATH .ci/advisories
