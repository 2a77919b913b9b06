# Configures `./dev site`. The site loads nothing from other hosts.
site_name: Usher
docs_dir: ../docs
site_dir: ../build/site
use_directory_urls: false
theme:
  name: material
  font: false
  features: [navigation.tabs, navigation.top, search.highlight]
markdown_extensions:
  - tables
  - toc: {permalink: true}
  - pymdownx.highlight
  - pymdownx.superfences
# .ci/check-border.lua takes each page's part from this list.
nav:
  - index.md
  - The core:
      - Start:
          - tutorial.md
          - start/any-seat.md
      - Concepts:
          - concepts/overview.md
          - concepts/charts.md
          - concepts/orders.md
          - concepts/waiting-list.md
          - concepts/money.md
          - concepts/consistency.md
          - concepts/safety.md
          - concepts/glossary.md
      - Program:
          - program/write-policy.md
          - program/prices.md
          - program/test-policy.md
          - program/commands.md
          - program/console.md
          - program/scripts.md
          - program/node-scripts.md
          - program/test-scripts.md
          - program/plugins.md
          - program/routes.md
          - program/apply.md
          - program/lua.md
      - Connect:
          - connect/http.md
          - connect/redis-clients.md
          - connect/embed.md
      - Operate:
          - operate/configure.md
          - operate/cluster.md
          - operate/monitor.md
          - operate/backup.md
          - operate/recover.md
          - operate/copies.md
          - operate/privacy.md
          - operate/sql.md
          - operate/retire.md
          - troubleshooting.md
  - The shop:
      - Start:
          - start/go-live.md
          - sell/move-in.md
          - sell/glossary.md
      - Sell:
          - sell/seating-plans.md
          - sell/season.md
          - sell/codes.md
          - sell/shop.md
          - sell/payments.md
          - sell/mail.md
          - sell/high-demand.md
          - sell/box-office.md
          - sell/reports.md
      - Extend and operate:
          - sell/policies.md
          - sell/plugins.md
          - sell/operate.md
  - Releases:
      - start/install.md
      - operate/upgrade.md
      - SECURITY.md
  - Reference:
      - reference/commands.md
      - reference/responses.md
      - reference/errors.md
      - Configuration: reference/configuration.md
      - Policy API: reference/lua-api.md
      - Script API: reference/script-api.md
      - Libraries: reference/libraries.md
      - reference/older-forms.md
      - reference/http.md
      - reference/resp.md
      - reference/metrics.md
      - reference/order-fields.md
      - reference/sql.md
      - reference/limits.md
      - reference/prices.md
      - reference/explorer.md
      - reference/doctor.md
      - reference/imports.md
      - reference/draw.md
      - reference/performance.md
  - Internals:
      - internals/contributing.md
      - internals/architecture.md
      - internals/requests.md
      - internals/runs.md
      - internals/state.md
      - internals/orders.md
      - internals/plugins.md
      - internals/cluster.md
      - internals/shop.md
      - internals/raft.md
      - internals/sandbox.md
      - internals/storage-formats.md
      - internals/peer-protocol.md
      - internals/testing.md
