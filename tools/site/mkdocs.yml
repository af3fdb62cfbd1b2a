# The documentation site. tools/site.sh builds it.
site_name: Crema
site_description: Durable actors for C++
site_url: !ENV CREMA_SITE_URL # where the site is published
repo_url: !ENV CREMA_REPOSITORY_URL
edit_uri: ""
docs_dir: static # pages.py adds the pages, with their paths in the repository
site_dir: ../../build/site
hooks: [pages.py, reference.py]
use_directory_urls: false # keeps the relative paths of <img> and <picture> valid

strict: true
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
not_in_nav: |
  /source/
  /README.ko.md

theme:
  name: material
  font: false # loads no fonts from other hosts
  icon: { logo: material/coffee }
  palette: # follows the browser, as the pictures do
    - { media: "(prefers-color-scheme: light)", scheme: default, primary: brown, accent: deep orange }
    - { media: "(prefers-color-scheme: dark)", scheme: slate, primary: brown, accent: deep orange }
  features: [content.code.copy, navigation.footer, navigation.prune, navigation.sections, navigation.tabs, search.highlight]
extra_css: [site.css]

plugins:
  - search: { separator: '[\s\-,:!=\[\]()"`/]+|\.(?!\d)' } # finds a part of a setting's name

markdown_extensions:
  - attr_list
  - sane_lists
  - tables
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify { kwds: { case: lower } } # GitHub's anchors
  - pymdownx.highlight
  - pymdownx.magiclink
  - pymdownx.superfences:
      custom_fences:
        - { name: mermaid, class: mermaid, format: !!python/name:pymdownx.superfences.fence_code_format "" }

# A pattern stands for the pages that match it, and that no other entry names. Without a leading /, it matches at any depth.
# reference.py generates the pages in reference/.
nav:
  - Home:
      - README.md
      - CHANGELOG.md
  - Tutorial:
      - docs/tutorial.md
      - Examples:
          - /examples/*/README.md
          - /examples/*/docs/*.md
  - How-to guides:
      - Build a system:
          - docs/library.md
          - docs/testing.md
          - docs/nested-fields.md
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
      - Operate:
          - docs/operate/README.md
          - docs/operate/install.md
          - docs/operate/kubernetes.md
          - docs/settings.md
          - docs/access.md
          - docs/operate/proxies.md
          - docs/operate/backup.md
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
      - docs/budgets.md
      - docs/originals.md
      - docs/performance.md
      - Internals:
          - Design decisions:
              - docs/adr/README.md
              - /docs/adr/*.md
          - Source folders:
              - "*/README.md"
