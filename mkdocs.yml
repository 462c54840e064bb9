# The manual as a site; ops/manual builds it.
site_name: ActorHa
site_description: High availability for Proxmox VE, libvirt and QEMU on two hosts and a witness
site_url: !ENV [ACTORHA_SITE_URL, '']
site_dir: artifacts/manual
strict: true
hooks: [ops/mkdocs/links.py]
extra:
  sources: !ENV [ACTORHA_SOURCES_URL, '']
theme:
  name: material
  # The site loads nothing from other servers.
  font: false
  features: [navigation.sections, search.highlight]
markdown_extensions:
  - pymdownx.superfences
  - toc:
      permalink: true
nav:
  - Contents: README.md
  - Reference sites: [choosing.md, tutorial-proxmox.md, tutorial-libvirt.md, tutorial-small-pcs.md, import.md, limits.md]
  - Set up: [install.md, install-by-hand.md, witness.md, selftest.md]
  - Operate: [operate.md, monitoring.md, upgrade.md, alarms/README.md, recover.md]
  - Reference: [commands.md, guests.md, fencing.md, watchdog.md, network.md, storage.md, replication.md, proxmox.md, libvirt.md, glossary.md]
  - What to expect: [everyday.md, performance.md]
  - For developers: [internals/README.md, internals/architecture.md, internals/safety.md, internals/timing.md, internals/develop.md,
      internals/decisions/README.md]
