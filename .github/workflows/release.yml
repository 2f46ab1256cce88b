# Publishes the packages and the site for a tag such as v0.4.0. This workflow passes actionlint, but has never run.
# It needs:
# - GitHub Pages with the source "GitHub Actions", and a rule for the tags v* in the environment github-pages.
# - A trusted publishing policy on nuget.org for release.yml and the environment nuget, and its user in the secret NUGET_USER.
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

  # It is last, because a published package cannot be changed, and links to the site.
  packages:
    needs: site
    runs-on: ubuntu-latest
    environment: nuget
    permissions:
      id-token: write
    steps:
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 11.0.x
      - uses: actions/download-artifact@v4
        with:
          name: packages
      - id: login
        uses: NuGet/login@v1
        with:
          user: ${{ secrets.NUGET_USER }}
      # --skip-duplicate would also hide the rejection of an ID, so a rerun passes it only for what is published.
      - name: Push the packages
        run: |
          version=${GITHUB_REF_NAME#v}
          for package in *.nupkg; do
            id=${package%".$version.nupkg"}
            flags=()
            if curl --fail --silent --output /dev/null "https://api.nuget.org/v3-flatcontainer/${id,,}/${version,,}/${id,,}.nuspec"; then
              flags=(--skip-duplicate)
            fi
            dotnet nuget push "$package" --source nuget.org --api-key "$NUGET_API_KEY" "${flags[@]}"
          done
        env:
          NUGET_API_KEY: ${{ steps.login.outputs.NUGET_API_KEY }}

  site:
    needs: [test, build]
    runs-on: ubuntu-latest
    environment: github-pages
    permissions:
      pages: write
      id-token: write
    steps:
      - uses: actions/deploy-pages@v4
