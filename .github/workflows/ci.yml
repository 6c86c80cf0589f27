name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 1 * * *"

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ github.event_name == 'schedule' && 360 || 90 }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 20
          package-manager-cache: false
      - uses: mamba-org/setup-micromamba@v2
      # Network namespaces and the isolation of applications need root.
      - name: Test the change
        if: github.event_name != 'schedule'
        run: sudo env "PATH=$PATH" .ci/run
      - name: Run all tests
        if: github.event_name == 'schedule'
        run: sudo env "PATH=$PATH" sh -c 'npm ci && npm run test:all'
