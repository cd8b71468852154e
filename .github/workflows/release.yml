# Publishes the images of a tag, and drafts its release. Nothing is pushed until every check and build has passed.
# docs/internals/releasing.md has the steps.
name: Release

on:
  push:
    tags: ['v[0-9]*']

permissions:
  contents: read

jobs:
  version:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      version: ${{ steps.check.outputs.version }}
      repository: ${{ steps.check.outputs.repository }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Check that the tag has the version of the sources
        id: check
        run: |
          version=${GITHUB_REF_NAME#v}
          [[ $version != *-SNAPSHOT ]] || { echo "The tag $GITHUB_REF_NAME names a snapshot." >&2 && exit 1; }
          .ci/set-version --check "$version"
          printf '%s\n' "version=$version" "repository=ghcr.io/${GITHUB_REPOSITORY,,}" >>"$GITHUB_OUTPUT"

  advisories:
    needs: version
    uses: ./.github/workflows/advisories.yml

  verify:
    needs: advisories
    uses: ./.github/workflows/build.yml
    with:
      all: true

  # The class-data archive of the server's image must be made on the processor that runs it.
  arm64:
    needs: [version, advisories]
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 30
    env:
      SERVER: ${{ needs.version.outputs.repository }}:${{ needs.version.outputs.version }}-arm64
      AGENT: ${{ needs.version.outputs.repository }}-agent:${{ needs.version.outputs.version }}-arm64
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - name: Build and try the images
        run: |
          IMAGE=$SERVER deploy/docker/build-image.sh
          IMAGE=$AGENT deploy/agent/build-image.sh
          MILLRACE_IMAGE=$SERVER docker compose -f deploy/docker/dev/compose.yaml up --wait
          docker run --rm "$AGENT" --help
          docker save --output arm64.tar "$SERVER" "$AGENT"
      - uses: actions/upload-artifact@v7
        with:
          name: arm64
          path: arm64.tar
          retention-days: 7

  publish:
    needs: [version, verify, arm64]
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    permissions:
      contents: write
      packages: write
    env:
      VERSION: ${{ needs.version.outputs.version }}
      REPOSITORY: ${{ needs.version.outputs.repository }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - name: Build the archives and the images
        run: IMAGE=$REPOSITORY:$VERSION SOURCE_URL=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME .ci/release "$VERSION"
      - uses: actions/download-artifact@v8
        with:
          name: arm64
      - name: Publish the images
        env:
          GITHUB_TOKEN: ${{ github.token }}
        run: |
          docker load --input arm64.tar
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GITHUB_TOKEN"
          for image in "$REPOSITORY:$VERSION" "$REPOSITORY-agent:$VERSION"; do
            docker tag "$image" "$image-amd64"
            docker push "$image-amd64"
            docker push "$image-arm64"
            docker buildx imagetools create --tag "$image" "$image-amd64" "$image-arm64"
            platforms=$(docker buildx imagetools inspect "$image")
            [[ $platforms == *linux/amd64* && $platforms == *linux/arm64* ]] || { echo "$image lacks a platform: $platforms" >&2 && exit 1; }
          done
      - name: Draft the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: >-
          gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft --verify-tag --prerelease=${{ contains(env.VERSION, '-') }}
          --title "Millrace $VERSION" --notes-file target/release-notes.md target/release/*
