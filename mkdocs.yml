site_name: sirikata-cluster
site_dir: build/site
# A broken link, or a page that the navigation lacks, fails the build.
strict: true
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

hooks: [docs/top_pages.py]
watch: [README.md, CHANGELOG.md, CONTRIBUTING.md]
exclude_docs: |
  /*.py
  __pycache__/

theme:
  name: mkdocs
  highlightjs: false # readers' browsers load nothing from other sites
  navigation_depth: 3
plugins: [search]
markdown_extensions:
  - toc: {permalink: true}

nav:
  - Overview: README.md
  - contents.md
  - Guides:
      - guides/tour.md
      - guides/cluster-file.md
      - guides/deploy.md
      - guides/images.md
      - guides/compose.md
      - guides/applications.md
      - guides/https.md
      - guides/guards.md
      - guides/dns.md
      - guides/postgresql.md
      - guides/volumes.md
      - guides/disks.md
      - guides/redis.md
      - guides/jobs.md
      - guides/secrets.md
      - guides/production.md
  - Operations:
      - operations/troubleshooting.md
      - operations/lost-machines.md
      - operations/postgresql-failures.md
      - operations/volume-failures.md
      - operations/backups.md
      - operations/restore.md
      - operations/restore-data.md
      - operations/move-data.md
      - operations/alerts.md
      - operations/monitoring.md
      - operations/sizing.md
      - operations/nodes.md
      - operations/upgrades.md
      - operations/debian-upgrade.md
      - operations/teams.md
      - operations/own-hosts.md
      - operations/firewall.md
      - operations/fencing.md
      - operations/fence-devices.md
      - operations/ec2.md
      - operations/ec2-account.md
  - Reference:
      - reference/glossary.md
      - reference/limits.md
      - reference/file-format.md
      - reference/services.md
      - reference/service-health.md
      - reference/service-configuration.md
      - reference/service-logs.md
      - reference/service-network.md
      - reference/service-data.md
      - reference/service-limits.md
      - reference/service-daemons.md
      - reference/software.md
      - reference/backup-repositories.md
      - reference/incidents.md
      - reference/alert-messages.md
      - reference/metrics.md
      - reference/hosts.md
      - reference/ec2-options.md
      - reference/plans.md
      - reference/survival.md
      - reference/releases.md
      - reference/containers.md
      - reference/image-storage.md
      - reference/compose-conversion.md
      - reference/proxy.md
      - reference/certificates.md
      - reference/dns-records.md
      - reference/postgresql-options.md
      - reference/postgresql-connections.md
      - reference/postgresql-replication.md
      - reference/volume-management.md
      - reference/volume-consistency.md
      - reference/redis-servers.md
      - reference/cli.md
      - reference/tasks.md
      - reference/library.md
      - reference/corosync.md
      - reference/local-network.md
      - reference/sirikata.md
      - reference/predefined-types.md
      - reference/migrating.md
      - reference/old-databases.md
      - CHANGELOG.md
  - Design:
      - design/performance.md
      - design/architecture.md
      - design/decisions.md
      - CONTRIBUTING.md
