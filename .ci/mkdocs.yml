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
