---
sirikata_cluster::packages:
  - corosync
  - pacemaker
  - pacemaker-cli-utils
  - resource-agents
  - python3
# Python unpacks gzip, bzip2 and xz by itself; small images lack bzip2, with which Sirikata is packed.
sirikata_cluster::sirikata_packages:
  - python3
