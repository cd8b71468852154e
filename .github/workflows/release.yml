# Publishes the archives, the image and the SDK of a tag. CONTRIBUTING.md has the release steps.
name: Release

on:
  push:
    tags: ['v[0-9]*']

permissions:
  contents: read

jobs:
  verify:
    uses: ./.github/workflows/build.yml

  # The image's class-data archive must be made on the processor that runs it.
  arm64:
    needs: verify
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 30
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 17
      - name: Build and try the image
        run: |
          image="ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}-arm64"
          echo "IMAGE=$image" >>"$GITHUB_ENV"
          IMAGE=$image deploy/docker/build-image.sh
          MILLRACE_IMAGE=$image docker compose -f deploy/docker/dev/compose.yaml up --wait
      - name: Publish the image
        env:
          GITHUB_TOKEN: ${{ github.token }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GITHUB_TOKEN"
          docker push "$IMAGE"

  publish:
    needs: arm64
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      # This also defines the Maven server "github", which reads GITHUB_ACTOR and GITHUB_TOKEN.
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 17
      - name: Build the archives and the image
        run: |
          image="ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}"
          echo "IMAGE=$image" >>"$GITHUB_ENV"
          IMAGE=$image .ci/release "${GITHUB_REF_NAME#v}"
      - name: Publish the image
        env:
          GITHUB_TOKEN: ${{ github.token }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GITHUB_TOKEN"
          docker tag "$IMAGE" "$IMAGE-amd64"
          docker push "$IMAGE-amd64"
          docker buildx imagetools create --tag "$IMAGE" "$IMAGE-amd64" "$IMAGE-arm64"
      - name: Publish the SDK
        env:
          GITHUB_TOKEN: ${{ github.token }}
        run: >-
          ./mvnw -B -ntp -Pdist -pl libraries/bom,client-sdk,tools/testcontainers -am deploy -DdeployAtEnd=true
          "-DaltDeploymentRepository=github::https://maven.pkg.github.com/$GITHUB_REPOSITORY"
      - name: Draft the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: >-
          gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft --verify-tag
          --title "Millrace ${GITHUB_REF_NAME#v}" --notes-file target/release-notes.md target/release/*
