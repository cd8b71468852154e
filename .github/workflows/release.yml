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

  publish:
    needs: verify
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
          docker push "$IMAGE"
      - name: Publish the SDK
        env:
          GITHUB_TOKEN: ${{ github.token }}
        run: >-
          ./mvnw -B -ntp -Pdist -pl libraries/bom,client-sdk -am deploy -DdeployAtEnd=true
          "-DaltDeploymentRepository=github::https://maven.pkg.github.com/$GITHUB_REPOSITORY"
      - name: Draft the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: >-
          gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft --verify-tag
          --title "Millrace ${GITHUB_REF_NAME#v}" --notes-file target/release-notes.md target/release/*
