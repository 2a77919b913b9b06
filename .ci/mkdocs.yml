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
nav:
  - Home:
      - index.md
      - tutorial.md
      - troubleshooting.md
  - Guides:
      - Run a venue:
          - guides/seating-plans.md
          - guides/shop.md
          - guides/guests.md
          - guides/hoarding.md
          - guides/mail.md
          - guides/self-service.md
          - guides/season.md
          - guides/box-office.md
          - guides/staff.md
          - guides/tickets.md
          - guides/reports.md
          - guides/going-online.md
          - guides/overload.md
      - Write policies:
          - guides/write-policy.md
          - guides/inspect-policy.md
          - guides/debug-policy.md
          - guides/price-lists.md
          - guides/prices.md
          - guides/bills.md
          - guides/payments.md
          - guides/online-payments.md
          - guides/codes.md
          - guides/items.md
          - guides/best-seats.md
          - guides/waiting-list.md
          - guides/waiting-room.md
          - guides/policy-hooks.md
          - guides/custom-commands.md
          - guides/test-policy.md
          - guides/editor.md
          - guides/deploy-policy.md
      - Plugins:
          - guides/plugins.md
          - guides/write-plugin.md
          - guides/test-plugin.md
          - guides/plugin-pages.md
      - Script and integrate:
          - guides/command-line.md
          - guides/console.md
          - guides/scripts.md
          - guides/plugin-routes.md
          - guides/write-provider.md
          - guides/http.md
          - guides/redis-clients.md
          - guides/webhooks.md
          - guides/jobs.md
          - guides/embed.md
      - Operate a cluster:
          - guides/install.md
          - guides/demo.md
          - guides/configure.md
          - guides/tls.md
          - guides/rotate.md
          - guides/members.md
          - guides/monitor.md
          - guides/backup.md
          - guides/archive.md
          - guides/undo-removal.md
          - guides/privacy.md
          - guides/recover.md
          - guides/upgrade.md
  - Concepts:
      - concepts/overview.md
      - concepts/orders.md
      - concepts/consistency.md
      - concepts/glossary.md
  - Reference:
      - reference/commands.md
      - reference/responses.md
      - reference/errors.md
      - Configuration: reference/configuration.md
      - Policy API: reference/lua-api.md
      - Script API: reference/script-api.md
      - Libraries: reference/libraries.md
      - reference/http.md
      - reference/resp.md
      - reference/metrics.md
      - reference/limits.md
      - reference/draw.md
      - reference/performance.md
  - Internals:
      - internals/contributing.md
      - internals/architecture.md
      - internals/raft.md
      - internals/sandbox.md
      - internals/storage-formats.md
      - internals/peer-protocol.md
      - internals/testing.md
