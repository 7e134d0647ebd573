# Publishes the exercises' page (course/docs/browser.md), if the repository's variable PUBLISH_PAGE is "yes".
name: Page

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: pages

jobs:
  build:
    if: vars.PUBLISH_PAGE == 'yes'
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    container:
      image: debian:12
    steps:
      - name: Install git and make
        run: apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v7
      - uses: ./.github/actions/toolchain
      - run: make page
      - uses: actions/upload-pages-artifact@v5
        with:
          path: build/page/site

  publish:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5
