---
sirikata_cluster::packages:
  - corosync
  - pacemaker
  - pacemaker-cli-utils
  - resource-agents
  - python3
