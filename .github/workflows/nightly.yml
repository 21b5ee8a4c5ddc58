# The long suites: large data, browsers, installed packages, networks that break, many seeds.
name: nightly
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  test-all:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
          cache-dependency-path: '**/package-lock.json'
      - run: sudo apt-get install -y nftables
      - run: python3 -m venv "$RUNNER_TEMP/xgboost" && "$RUNNER_TEMP/xgboost/bin/pip" install xgboost-cpu
      - run: npm run test:all
        env:
          XGBOOST_PYTHON: ${{ runner.temp }}/xgboost/bin/python
