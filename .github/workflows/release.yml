name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

defaults:
  run:
    shell: bash

env:
  DENO: 2.9.11

jobs:
  gate:
    uses: ./.github/workflows/ci.yml

  files:
    name: The single file on ${{ matrix.os }}
    strategy:
      matrix:
        os: [ubuntu-24.04, ubuntu-24.04-arm, macos-15, macos-15-intel, windows-2025]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: denoland/setup-deno@v2
        with:
          deno-version: ${{ env.DENO }}
      - run: bash .ci/release version "$GITHUB_REF_NAME"
      - run: bash .ci/release file
      - if: matrix.os == 'ubuntu-24.04'
        run: bash .ci/release npm
      - uses: actions/upload-artifact@v4
        with:
          name: files-${{ matrix.os }}
          path: built/release
          if-no-files-found: error

  images:
    name: The image for ${{ matrix.arch }}
    strategy:
      matrix:
        include:
          - { arch: amd64, os: ubuntu-24.04 }
          - { arch: arm64, os: ubuntu-24.04-arm }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: bash .ci/release image skyring:${{ matrix.arch }}
      - run: docker save --output ${{ matrix.arch }}.tar skyring:${{ matrix.arch }}
      - uses: actions/upload-artifact@v4
        with:
          name: image-${{ matrix.arch }}
          path: ${{ matrix.arch }}.tar

  # Nothing is published until the gate has passed, and each download has stored and read a file.
  publish:
    needs: [gate, files, images]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      # A fix of an older version, or a trial such as v1.0.0-rc.1, must not become the latest.
      - run: |
          newest=$(git tag --list 'v*' --sort=version:refname | sed '/-/d' | tail -n 1)
          if [ "$newest" = "$GITHUB_REF_NAME" ]; then echo LATEST=true >>"$GITHUB_ENV"; fi
          if [[ $GITHUB_REF_NAME = *-* ]]; then echo TRIAL=true >>"$GITHUB_ENV"; fi
      - uses: actions/download-artifact@v4
        with:
          pattern: files-*
          merge-multiple: true
          path: built/release
      - uses: actions/download-artifact@v4
        with:
          pattern: image-*
          merge-multiple: true
          path: built/images
      - run: bash .ci/release sums
      - name: Publish the image
        run: |
          name="ghcr.io/${GITHUB_REPOSITORY,,}"
          version=${GITHUB_REF_NAME#v}
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          for arch in amd64 arm64; do
            docker load --input "built/images/$arch.tar"
            docker tag "skyring:$arch" "$name:$version-$arch"
            docker push "$name:$version-$arch"
          done
          docker buildx imagetools create --tag "$name:$version" ${LATEST:+--tag "$name:latest"} \
            "$name:$version-amd64" "$name:$version-arm64"
          digest=$(docker buildx imagetools inspect "$name:$version" --format '{{json .Manifest}}' |
            jq --raw-output .digest)
          echo "Image: $name:$version@$digest" >built/notes
      - name: Publish the files
        run: >-
          gh release create "$GITHUB_REF_NAME" built/release/* --repo "$GITHUB_REPOSITORY"
          --verify-tag --notes-file built/notes --latest="${LATEST:-false}" ${TRIAL:+--prerelease}
