name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yml
    with:
      release: true

  release:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    environment: release
    container:
      image: debian:12
      # debootstrap and podman mount file systems.
      options: --privileged
    defaults:
      run:
        shell: bash
    steps:
      # Without git, the checkout would be an archive without history.
      - name: Install git and the libraries that .NET needs
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates curl git libicu72 procps xz-utils zlib1g-dev
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 10.0.x
      - name: Check that the tag names the version
        run: |
          if ! grep -qF "<Version>${GITHUB_REF_NAME#v}</Version>" Directory.Build.props; then
            echo "::error::The tag $GITHUB_REF_NAME does not match the version in Directory.Build.props."
            exit 1
          fi
      # The build is a step of its own, so that the signing key is not in its environment.
      - name: Build the packages
        run: |
          ops/package --arch amd64
          ops/package --arch arm64
      - name: Build the witness's images
        run: ops/witness-image artifacts/actorha_*.deb
      - uses: actions/upload-artifact@v4
        with:
          name: witness-images
          path: artifacts/actorha-witness_*.tar
          if-no-files-found: error
      - name: Install the signing tools
        run: apt-get install -y --no-install-recommends apt-utils gpg gpg-agent gpgv
      - name: Build and sign the APT repository
        env:
          RELEASE_SIGNING_KEY: ${{ secrets.RELEASE_SIGNING_KEY }}
        run: |
          GNUPGHOME=$(mktemp -d)
          export GNUPGHOME
          trap 'gpgconf --kill gpg-agent; rm -rf "$GNUPGHOME"' EXIT
          gpg --batch --import <<<"${RELEASE_SIGNING_KEY:?this secret is missing, see CONTRIBUTING.md}"
          key=$(gpg --batch --with-colons --list-secret-keys | awk -F : '$1 == "fpr" && !seen++ { print $10 }')
          ops/release --key "$key" artifacts/actorha_*.deb
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: artifacts/release
          if-no-files-found: error
