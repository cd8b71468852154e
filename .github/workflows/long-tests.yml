name: Long tests

on:
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  chaos:
    runs-on: ubuntu-24.04
    # GitHub cancels a job after six hours, so the fault histories get one hour instead of the default four.
    timeout-minutes: 350
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          # The upgrade tests build earlier commits.
          fetch-depth: 0
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 17
          cache: maven
      - run: .ci/run --fail-at-end -Pchaos -Dchaos.minutes=60
      - if: ${{ !success() }}
        uses: actions/upload-artifact@v4
        with:
          name: chaos-reports
          path: |
            **/target/*-reports
            chaos-tests/target/histories

  external-tools:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 17
          cache: maven
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: .ci/external-tools
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: external-tools-reports
          path: |
            **/target/*-reports
            **/target/*.log
