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
# pages.py writes reference/api.md, and names the entries that the search leaves out.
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
      - Build a system:
          - docs/how-to/use-the-library.md
          - docs/how-to/embed-a-node.md
          - docs/how-to/test-a-system.md
          - docs/how-to/simulate.md
          - docs/how-to/write-a-saga.md
          - docs/how-to/change-a-schema.md
          - docs/how-to/call-a-service.md
          - docs/how-to/take-payments.md
          - docs/how-to/notifications.md
          - docs/how-to/add-web-pages.md
          - docs/how-to/use-other-languages.md
          - /docs/how-to/*.md
      - Use SQL:
          - docs/how-to/move-from-sql.md
          - docs/how-to/use-duckdb.md
          - docs/how-to/copy-to-postgresql.md
      - Operate:
          - docs/how-to/install.md
          - docs/how-to/run-a-node.md
          - docs/how-to/configure-a-node.md
          - docs/how-to/sign-in.md
          - docs/how-to/use-a-proxy.md
          - docs/how-to/deploy-on-kubernetes.md
          - docs/how-to/back-up-and-restore.md
          - docs/how-to/monitor.md
          - docs/how-to/upgrade.md
          - docs/how-to/forget-a-person.md
          - docs/how-to/run-a-cluster.md
          - docs/how-to/microservices.md
          - docs/how-to/scale.md
      - Handle incidents:
          - docs/how-to/find-stuck-work.md
          - docs/how-to/handle-dead-letters.md
          - docs/how-to/unblock-calls.md
          - docs/how-to/troubleshoot-a-node.md
          - docs/how-to/diagnose-a-crash.md
          - docs/how-to/repair-data.md
          - docs/how-to/recover-a-shard.md
          - docs/how-to/rehearse-failures.md
  - Reference:
      - /docs/reference/*.md
      - reference/api.md
      - include/README.md
      - modules/README.md
      - SECURITY.md
  - Explanation:
      - docs/explanation/concepts.md
      - docs/explanation/transactions.md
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
      - Moved pages:
          - /docs/*.md
          - /docs/operate/*.md
          - /docs/errors/*.md
          - /docs/errors/node/*.md
      - Source folders:
          - "*/README.md"
