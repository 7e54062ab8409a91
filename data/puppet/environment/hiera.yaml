---
# Managed by sirikata-cluster.  It writes data/cluster.yaml, and copies code/ from `fab puppet.code`; the other files are yours.
version: 5
defaults:
  datadir: data
  data_hash: yaml_data
hierarchy:
  - name: yours, for one node
    path: "nodes/%{trusted.certname}.yaml"
  - name: yours, for all nodes
    path: common.yaml
  - name: your code's
    datadir: code/data
    paths:
      - "nodes/%{trusted.hostname}.yaml"
      - common.yaml
  - name: the cluster's specification
    path: cluster.yaml
