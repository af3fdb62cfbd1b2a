# A tag such as v0.1.0 publishes a release: Debian packages, source archive, SBOM, checksums, image, and build provenance.
name: release
on:
  push: { tags: ["v*"] }

permissions:
  attestations: write
  contents: write
  id-token: write
  packages: write

jobs:
  package:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container: debian:12
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v4
      - run: git config --global --add safe.directory "$PWD"
      - name: Build, and see that the tag is the version
        run: |
          tools/package.sh
          test "$(build/package/crema version)" = "crema ${GITHUB_REF_NAME#v}"
          tools/release-notes.sh "${GITHUB_REF_NAME#v}" >notes.md
          mkdir release
          mv build/package/crema*deb build/package/crema_*.cdx.json build/package/crema-*-source.tar.gz release
          (cd release && sha256sum * >SHA256SUMS)
      - name: Test the optimized program
        run: |
          tools/install-deps.sh test
          CREMA_BIN=$PWD/build/package/crema python3 -m pytest tests/contract/test_resources.py tests/contract/test_released.py
          CREMA_BIN=$PWD/build/package/crema python3 -m pytest tests/crash/test_crash.py
      - uses: actions/attest-build-provenance@v2
        with: { subject-path: release/* }
      - uses: softprops/action-gh-release@v2
        with:
          body_path: notes.md
          files: release/*

  image:
    needs: package
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: docker/login-action@v3
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - id: version
        run: echo "number=${GITHUB_REF_NAME#v}" >>"$GITHUB_OUTPUT"
      - uses: docker/build-push-action@v6
        with:
          push: true
          provenance: true
          sbom: true
          tags: ghcr.io/${{ github.repository }}:${{ steps.version.outputs.number }}
      - run: docker buildx build --target symbols --output . . # from the cache of the step above
      - uses: softprops/action-gh-release@v2
        with: { files: crema-image.debug }
