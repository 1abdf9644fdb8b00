name: CI
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
permissions:
  contents: read
jobs:
  test:
    # Together, these are `.ci/run`.
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: lint and the debug build's tests
            goals: lint test more-libraries more-debug-seeds
          - name: process tests from a to e, and the seeds
            goals: build more-packages more-processes more-seeds --assume-old=more-libraries
            tests: --ignore-glob='Tests/Integration/[!a-e]*/*'
          - name: the other process tests, and the cost
            goals: build more-packages more-processes cost --assume-old=more-libraries
            tests: --ignore-glob='Tests/Integration/[a-e]*/*'
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: swift:6.3-bookworm
      # The tests make network and mount namespaces, and need a PID 1 that reaps processes.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with: { fetch-depth: 0, persist-credentials: false }
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends make
      - run: make ${{ matrix.goals }}
        env:
          AVIARY_WARNINGS_AS_ERRORS: "1"
          TESTS: ${{ matrix.tests }}
