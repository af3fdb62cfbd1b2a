# The documentation site. tools/site.sh builds it, from the copy of this file that pages.py completes.
site_name: Crema
site_description: Durable actors for C++
edit_uri: ""
use_directory_urls: false # keeps the relative paths of <img> and <picture> valid
strict: true

theme:
  font: false # loads no fonts from other hosts
  icon: { logo: lucide/coffee }
  palette: # follows the browser, as the pictures do
    - { media: "(prefers-color-scheme: light)", scheme: default, primary: brown, accent: deep orange }
    - { media: "(prefers-color-scheme: dark)", scheme: slate, primary: brown, accent: deep orange }
  features: [content.code.copy, navigation.footer, navigation.prune, navigation.sections, navigation.tabs, search.highlight]
extra_css: [site.css]

markdown_extensions:
  - attr_list
  - md_in_html
  - sane_lists
  - tables
  - toc:
      permalink: true
      slugify: { kwds: { case: lower } } # GitHub's anchors
  - pymdownx.highlight
  - pymdownx.magiclink
  - pymdownx.superfences:
      custom_fences:
        - { name: mermaid, class: mermaid }

# A pattern stands for the pages that match it, and that no other entry names. Without a leading /, it matches at any depth.
# reference.py generates the pages in reference/. pages.py names the entries that the search leaves out.
nav:
  - Home:
      - README.md
      - docs/README.md
      - Changelog: CHANGELOG.md
  - Getting started:
      - docs/tutorial/ticket-sales.md
      - Examples:
          - examples/README.md
          - /examples/*/README.md
          - /examples/*/docs/*.md
  - How-to guides:
      - /docs/how-to/*.md
      - /docs/operate/*.md
      - /docs/errors/node/*.md
  - Reference:
      - reference/commands.md
      - reference/settings.md
      - reference/metrics.md
      - reference/errors.md
      - reference/api.md
      - /docs/reference/*.md
      - include/README.md
      - modules/README.md
      - SECURITY.md
  - Explanation:
      - /docs/explanation/*.md
  - Internals:
      - CONTRIBUTING.md
      - /docs/internals/*.md
      - Data formats:
          - docs/internals/formats/README.md
          - /docs/internals/formats/*.md
      - Design decisions:
          - docs/internals/adr/README.md
          - /docs/internals/adr/*.md
      - Source folders:
          - "*/README.md"
