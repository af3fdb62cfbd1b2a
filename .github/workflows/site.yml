# Builds the documentation site, tests it in a browser, and publishes it. In the repository's settings, Pages must have the source "GitHub Actions".
name: site
on:
  push: { branches: [main] }
  workflow_dispatch:

permissions: { contents: read }
concurrency: { group: site }

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container: debian:12
    permissions: { contents: read, pages: read }
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git chromium-headless-shell
      - uses: actions/checkout@v4
      - run: git config --global --add safe.directory "$PWD"
      - id: pages
        uses: actions/configure-pages@v5
      - env:
          CREMA_SITE_URL: ${{ steps.pages.outputs.base_url }}
          CREMA_REPOSITORY_URL: ${{ github.server_url }}/${{ github.repository }}
        run: tools/site.sh && cp -r build/site build/published # the test builds again, without these addresses
      - run: tools/install-deps.sh test && tests/tools/install.sh && python3 -m pytest tests/site
      - uses: actions/upload-pages-artifact@v3
        with: { path: build/published }

  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions: { pages: write, id-token: write }
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v4
