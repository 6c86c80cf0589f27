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
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ github.event_name == 'schedule' && 360 || 90 }}
    # The tests need Debian 12's old Maven and Gradle, and a checkout that other users can enter.
    # The runner itself has newer tools, and a private home directory.
    container:
      image: node:20-bookworm
      # Privileged for namespaces, systemd and Docker. The init process reaps orphaned processes.
      options: --privileged --init --shm-size 1g
      # Container engines cannot keep their layers on the container's own layered file system.
      volumes: [/tmp]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare
      # Maven Central limits the request rate of hosted runners.
      - name: Cache Maven's plugins
        uses: actions/cache@v5
        with:
          path: |
            /tmp/aether-test-maven-*
            /root/.m2/repository
          key: maven-${{ github.event_name }}-${{ hashFiles('test/system/clients/**', 'examples/**/pom.xml') }}
          restore-keys: |
            maven-${{ github.event_name }}-
            maven-
      - name: Test the change
        if: github.event_name != 'schedule'
        run: .ci/run
      - name: Run all tests
        if: github.event_name == 'schedule'
        run: npm ci && npm run test:all
