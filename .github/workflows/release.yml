# Publishes a release in this repository when a tag from `npm version` is pushed.
name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/ci.yml

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    # The image gets its system libraries from here, so this is the system that ci.yml tests.
    container:
      image: node:26-bookworm
      options: --privileged --init
      volumes: [/tmp]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Check that the tag matches the version
        run: |
          version=$(node --print 'require("./package.json").version')
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but package.json has the version $version."
            exit 1
          fi
      - uses: ./.github/actions/prepare
      - run: .ci/install-tools --all --docker
      - run: npm ci
      - run: .ci/with-docker npm run release
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: release
          if-no-files-found: error
          compression-level: 0

  # Only this job may write, and it runs none of the project's dependencies.
  publish:
    needs: [test, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release
      - name: Verify the files
        id: files
        run: |
          sha256sum --check --strict SHA256SUMS
          echo "prefix=aether-${GITHUB_REF_NAME#v}" >>"$GITHUB_OUTPUT"
      # A private repository can attest only with GitHub Enterprise Cloud.
      - name: Attest where each file was built
        uses: actions/attest@v4
        continue-on-error: ${{ github.event.repository.private }}
        with:
          subject-checksums: SHA256SUMS
      - name: Attest the SBOM of the packages and archives
        uses: actions/attest@v4
        continue-on-error: ${{ github.event.repository.private }}
        with:
          subject-path: |
            *.deb
            *.rpm
            *.tar.gz
            ${{ steps.files.outputs.prefix }}.tgz
          sbom-path: ${{ steps.files.outputs.prefix }}.cdx.json
      - name: Attest the SBOM of the image
        uses: actions/attest@v4
        continue-on-error: ${{ github.event.repository.private }}
        with:
          subject-path: ${{ steps.files.outputs.prefix }}-image.tar
          sbom-path: ${{ steps.files.outputs.prefix }}-image.cdx.json
      - name: Publish the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          IS_PRERELEASE: ${{ contains(github.ref_name, '-') }}
        run: >-
          gh release create "$GITHUB_REF_NAME" ./* --verify-tag --generate-notes
          --prerelease="$IS_PRERELEASE"
