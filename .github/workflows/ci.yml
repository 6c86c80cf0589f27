name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 1 * * *"
  workflow_call:

permissions:
  contents: read

jobs:
  # A change runs `.ci/run`. A release adds `test:all`, and the night also `test:search`.
  plan:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      parts: ${{ steps.list.outputs.parts || '["ci"]' }}
      is-tested: ${{ steps.night.outputs.cache-hit }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # A night takes hundreds of minutes, so it skips a commit that an earlier night has passed.
      - id: night
        if: github.event_name == 'schedule'
        uses: actions/cache/restore@v5
        with:
          path: LICENSE
          key: night-passed-${{ github.sha }}
          lookup-only: true
      - id: list
        if: github.event_name == 'schedule' || github.ref_type == 'tag'
        env:
          RELEASE: '["ci", "all"]'
          NIGHT: '["ci", "all", "tests 1/3", "tests 2/3", "tests 3/3", "faults", "mutants 1/3", "mutants 2/3", "mutants 3/3"]'
        run: |
          [ "$GITHUB_EVENT_NAME" = schedule ] && parts=$NIGHT || parts=$RELEASE
          echo "parts=$parts" >>"$GITHUB_OUTPUT"

  test:
    needs: plan
    if: needs.plan.outputs.is-tested != 'true'
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.plan.outputs.parts) }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ matrix.part == 'ci' && 90 || 300 }}
    # The tests need Debian 12's old Maven and Gradle, and a checkout that other users can enter.
    # The runner itself has newer tools, and a private home directory.
    container:
      image: node:26-bookworm
      # Privileged for namespaces, systemd and Docker. The init process reaps orphaned processes.
      options: --privileged --init --shm-size 1g
      # Container engines cannot keep their layers on the container's own layered file system.
      volumes: [/tmp]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          # Old releases are built from their commits.
          fetch-depth: 0
      - uses: ./.github/actions/prepare
      - name: Cache the old releases
        uses: actions/cache@v5
        with:
          path: /tmp/aether-test-releases
          key: releases-${{ matrix.part }}-${{ hashFiles('test/support/fixture/release*.ts') }}
      # Maven Central limits the request rate of hosted runners.
      - name: Cache Maven's plugins
        uses: actions/cache@v5
        with:
          path: |
            /tmp/aether-test-maven-*
            /root/.m2/repository
          key: maven-${{ matrix.part }}-${{ hashFiles('test/system/clients/**', 'examples/**/pom.xml') }}
          restore-keys: |
            maven-${{ matrix.part }}-
            maven-
      - name: Test the change
        if: matrix.part == 'ci'
        run: .ci/run
      - name: Run all tests
        if: matrix.part == 'all'
        run: npm ci && npm run test:all
      - name: Search for new bugs
        if: matrix.part != 'ci' && matrix.part != 'all'
        env:
          PART: ${{ matrix.part }}
        shell: bash
        run: |
          read -r part shard <<<"$PART"
          npm ci && SHARD=$shard npm run test:search -- "$part"

  # It runs only if every part has passed, so the next night repeats a failed or cancelled one.
  record-night:
    needs: test
    if: github.event_name == 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/cache/save@v5
        with:
          path: LICENSE
          key: night-passed-${{ github.sha }}

  # These two jobs block nothing. Remove `continue-on-error` from each once it has passed.
  macos:
    if: github.event_name != 'schedule'
    runs-on: macos-15
    timeout-minutes: 30
    continue-on-error: true
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # A step that reaches its limit fails, whereas a job would cancel the release.
      - run: npm ci && npm test
        timeout-minutes: 20

  windows:
    if: github.event_name != 'schedule'
    runs-on: windows-2025
    timeout-minutes: 30
    continue-on-error: true
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Run the client commands
        shell: bash
        timeout-minutes: 20
        run: npm ci && .ci/client-commands
