name: Test

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      release:
        description: Run the whole release check
        type: boolean

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.release && 360 || 90 }}
    container:
      image: debian:12
      # The lab creates namespaces and control groups. --init reaps the processes of the hosts that it kills.
      # The tests' folders are volumes: Linux mounts no overlay on the container's overlay, and disks on it would be in doubt.
      options: --privileged --init --cgroupns=host --volume /var/tmp --volume /tmp --volume /var/cache/actorha-test
    steps:
      # Without git, the checkout would be an archive without history.
      - name: Install git and the libraries that .NET needs
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates curl git libicu72 procps xz-utils zlib1g-dev
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The upgrade tests build the last release.
          persist-credentials: false
      - name: Find the SDK of the last release
        if: inputs.release
        shell: bash
        run: |
          . ops/lib.sh
          mkdir -p artifacts/last-release
          git show "$last_release:global.json" >artifacts/last-release/global.json
      - uses: actions/setup-dotnet@v5
        if: inputs.release
        with:
          global-json-file: artifacts/last-release/global.json
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - run: ops/test ${{ inputs.release && '--release' || '' }}
