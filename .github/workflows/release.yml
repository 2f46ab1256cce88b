# Publishes the packages and the site for a tag such as v0.3.0. This workflow passes actionlint, but has never run.
# It needs the secret NUGET_API_KEY, and GitHub Pages with the source "GitHub Actions".
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yml

  build:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    permissions:
      contents: read
      pages: read
    steps:
      - uses: actions/checkout@v4
        with:
          # The validation builds the last release.
          fetch-depth: 0
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - name: Check that the tag, the version and the changelog agree
        run: |
          grep -F "<Version>${GITHUB_REF_NAME#v}</Version>" Directory.Build.props
          grep -Fx "## ${GITHUB_REF_NAME#v}" CHANGELOG.md
      - id: pages
        uses: actions/configure-pages@v5
      - run: eng/validate-packages.sh artifacts/packages
        env:
          ContinuousIntegrationBuild: "true"
          # Compiler diagnostics and the packages link to the site.
          SiteUrl: ${{ steps.pages.outputs.base_url }}
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: artifacts/packages
      - run: eng/site.sh
      - uses: actions/upload-pages-artifact@v3
        with:
          path: artifacts/site

  packages:
    needs: [test, build]
    runs-on: ubuntu-latest
    environment: nuget
    steps:
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 10.0.x
      - uses: actions/download-artifact@v4
        with:
          name: packages
      - run: dotnet nuget push '*.nupkg' --source nuget.org --api-key "$NUGET_API_KEY" --skip-duplicate
        env:
          NUGET_API_KEY: ${{ secrets.NUGET_API_KEY }}

  site:
    needs: packages
    runs-on: ubuntu-latest
    environment: github-pages
    permissions:
      pages: write
      id-token: write
    steps:
      - uses: actions/deploy-pages@v4
