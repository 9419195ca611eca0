name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

concurrency: release

jobs:
  check:
    name: Tag and tests
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    outputs:
      version: ${{ steps.tag.outputs.version }}
    steps:
      - uses: actions/checkout@v4
      - name: Compare the tag with the version
        id: tag
        run: |
          version=$(.ci/release-version "$GITHUB_REF_NAME")
          echo "version=$version" >>"$GITHUB_OUTPUT"
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: .ci/run

  publish:
    name: Packages, image and chart
    needs: check
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: release
    permissions:
      contents: read
      packages: write
    env:
      VERSION: ${{ needs.check.outputs.version }}
    steps:
      - name: Check the key for NuGet, and name the registry
        env:
          HAS_KEY: ${{ secrets.NUGET_API_KEY != '' }}
        run: |
          [[ $HAS_KEY == true ]] || { echo "The secret NUGET_API_KEY is missing." >&2; exit 1; }
          echo "REGISTRY=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}" >>"$GITHUB_ENV"
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json

      # Nothing is published before everything is built.
      - name: Build the packages
        run: |
          dotnet restore OrleansGeo.sln --locked-mode
          dotnet pack OrleansGeo.sln -c Release -o artifacts/packages --no-restore -p:ContinuousIntegrationBuild=true
      - name: Build the image
        run: |
          docker build -f infra/docker/Dockerfile -t "$REGISTRY/orleansgeo:$VERSION" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" .
          docker run --rm "$REGISTRY/orleansgeo:$VERSION" --version
      - name: Build the chart, with this image as its default
        run: |
          grep -qx 'image: ""' infra/helm/values.yaml
          sed -i "s|^image: \"\"$|image: $REGISTRY/orleansgeo:$VERSION|" infra/helm/values.yaml
          helm package infra/helm --version "$VERSION" --app-version "$VERSION" --destination artifacts/chart

      - name: Publish the image and the chart
        env:
          TOKEN: ${{ github.token }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          docker push "$REGISTRY/orleansgeo:$VERSION"
          helm push "artifacts/chart/orleansgeo-$VERSION.tgz" "oci://$REGISTRY/charts"
      # Last, because a package cannot be taken back. If the job is repeated, it skips those that it has published.
      - name: Publish the packages
        env:
          KEY: ${{ secrets.NUGET_API_KEY }}
        run: dotnet nuget push 'artifacts/packages/**/*.nupkg' --source https://api.nuget.org/v3/index.json --api-key "$KEY" --skip-duplicate
