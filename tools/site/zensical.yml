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
      - docs/tutorial.md
      - Examples:
          - examples/README.md
          - /examples/*/README.md
          - /examples/*/docs/*.md
  - How-to guides:
      - Build a system:
          - docs/library.md
          - docs/testing.md
          - docs/nested-fields.md
          - docs/searches.md
          - docs/sagas.md
          - docs/views.md
          - docs/time.md
          - docs/schema-evolution.md
          - docs/external-services.md
          - docs/payments.md
          - docs/kakaotalk.md
          - docs/pages.md
          - /docs/*.md
      - Read the data:
          - docs/queries.md
          - docs/sql.md
          - docs/kafka.md
          - docs/postgresql.md
          - docs/other-languages.md
      - Operate:
          - docs/operate/README.md
          - docs/operate/install.md
          - docs/operate/run.md
          - docs/operate/kubernetes.md
          - docs/settings.md
          - docs/access.md
          - docs/operate/proxies.md
          - docs/operate/backup.md
          - docs/import.md
          - docs/erasure.md
          - docs/operate/upgrade.md
          - docs/cluster.md
          - docs/microservices.md
          - docs/launcher.md
          - docs/conditions.md
          - docs/observe.md
          - /docs/operate/*.md
      - Handle incidents:
          - docs/stuck.md
          - docs/operate/recover.md
          - docs/operate/recover-details.md
          - docs/operate/crashes.md
          - docs/drills.md
          - Node errors:
              - docs/errors/node/README.md
              - /docs/errors/node/*.md
      - Contribute:
          - CONTRIBUTING.md
          - docs/HACKING.md
  - Reference:
      - Program:
          - reference/commands.md
          - reference/settings.md
          - reference/metrics.md
          - Metrics explained: docs/metrics.md
      - HTTP API:
          - docs/http.md
          - docs/operations.md
          - reference/errors.md
          - Errors in one table: docs/errors/README.md
      - C++ library:
          - include/README.md
          - modules/README.md
          - reference/api.md
      - Project:
          - docs/GLOSSARY.md
          - docs/compatibility.md
          - SECURITY.md
          - docs/licenses.md
          - Data formats:
              - docs/formats/README.md
              - /docs/formats/*.md
  - Explanation:
      - docs/CONCEPTS.md
      - docs/transactions.md
      - docs/ARCHITECTURE.md
      - docs/faults.md
      - docs/quotas.md
      - docs/alternatives.md
      - docs/originals.md
      - docs/performance.md
      - Internals:
          - Design decisions:
              - docs/adr/README.md
              - /docs/adr/*.md
          - Source folders:
              - "*/README.md"
