# The steps are in ops/publish. CONTRIBUTING.md says what the repository's owner must set up.
name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

env:
  IMAGE: ghcr.io/${{ github.repository }}/witness

jobs:
  # A wrong tag or a missing setting should not show only after hours of tests.
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: read
      pages: read
    outputs:
      site: ${{ steps.pages.outputs.url }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: ops/publish check "$GITHUB_REF_NAME"
      - name: Ask for the site's address, which needs GitHub Pages to be enabled
        id: pages
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh api "repos/$GITHUB_REPOSITORY/pages" --jq '"url=" + .html_url' >>"$GITHUB_OUTPUT"

  test:
    needs: check
    uses: ./.github/workflows/test.yml
    with:
      release: true

  build:
    needs: check
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: debian:12
      # debootstrap and podman mount file systems.
      options: --privileged --volume /var/tmp
    steps:
      # Without git, the checkout would be an archive without the commit's date.
      - name: Install git and the libraries that .NET needs
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates curl git libicu72 procps xz-utils zlib1g-dev
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - run: ops/publish build
      - uses: actions/upload-artifact@v7
        with:
          name: download
          path: artifacts/publish/download
          if-no-files-found: error

  # Only this job gets the signing key, if there is one.
  site:
    needs: [check, test, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    environment: release
    container: debian:12
    steps:
      - name: Install git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: download
          path: artifacts/publish/download
      - run: ops/publish site "$SITE" "$IMAGE"
        env:
          SITE: ${{ needs.check.outputs.site }}
          ACTORHA_SOURCES_URL: ${{ github.server_url }}/${{ github.repository }}/blob/${{ github.ref_name }}
          RELEASE_SIGNING_KEY: ${{ secrets.RELEASE_SIGNING_KEY }}
      - uses: actions/upload-pages-artifact@v5
        with:
          path: artifacts/publish/site
          retention-days: 7
      - uses: actions/upload-artifact@v7
        with:
          name: notes
          path: artifacts/publish/notes.md
          if-no-files-found: error

  pages:
    needs: site
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - uses: actions/deploy-pages@v5
        id: deployment

  image:
    needs: site
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: download
          path: artifacts/publish/download
      - run: sudo --preserve-env=REGISTRY_USER,REGISTRY_PASSWORD ops/publish image "$IMAGE"
        env:
          REGISTRY_USER: ${{ github.actor }}
          REGISTRY_PASSWORD: ${{ github.token }}

  # The release comes last, because its text names the site and the image.
  release:
    needs: [pages, image]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: download
          path: artifacts/publish/download
      - uses: actions/download-artifact@v8
        with:
          name: notes
          path: artifacts/publish
      - uses: actions/attest@v4
        id: provenance
        with:
          subject-checksums: artifacts/publish/download/SHA256SUMS
      - run: ops/publish release "$PROVENANCE"
        env:
          PROVENANCE: ${{ steps.provenance.outputs.bundle-path }}
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
