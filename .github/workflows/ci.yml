# Runs the stages of .ci/run in parallel.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  stages:
    name: ${{ matrix.stage }} (Python ${{ matrix.python }})
    runs-on: ubuntu-latest
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        stage: [start, lint, simulation, quick, slow, tls, bare, fuzz]
        python: ["3.14"]  # the oldest that setup.cfg allows
        include:
          - {stage: slow, python: "3.15", interpreter: python3}  # the image's
          - {stage: quick, python: "3", versions: newest, interpreter: python3}  # the tag 3 is the newest release
    # .ci/run installs Debian's packages. The fault tests create network namespaces, and orphan processes.
    container:
      image: python:${{ matrix.python }}${{ matrix.python != '3' && '-bookworm' || '' }}
      options: --privileged --init --shm-size=2g
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0  # the upgrade tests install earlier releases
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Let root use the checkout
        run: git config --global --add safe.directory '*'
      - run: .ci/run ${{ matrix.stage }}
        env:
          VERSIONS: ${{ matrix.versions }}
          PYTHON: ${{ matrix.interpreter }}

  # On the runner itself, because the tests use the ports that the containers publish.
  containers:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - name: Let root use the checkout
        run: sudo git config --global --add safe.directory '*'
      - run: sudo env "PATH=$PATH" .ci/run containers
