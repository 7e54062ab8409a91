# Alerting rules for the clusters of sirikata-cluster.  They select the labels of `fab metrics.config`.
# Every node reports on the whole cluster, so the rules believe only nodes with quorum, and alert once for all of them.
groups:
  - name: sirikata-cluster
    interval: 15s
    rules:
      - record: sirikata:node_status
        expr: |
          max by (cluster, node, status) (
            ha_cluster_pacemaker_nodes{job="sirikata-cluster", type="member"}
            and on (cluster, instance) ha_cluster_corosync_quorate{job="sirikata-cluster"} == 1
          )
      - record: sirikata:resource_status
        expr: |
          max by (cluster, resource, agent, role, status) (
            ha_cluster_pacemaker_resources{job="sirikata-cluster"}
            and on (cluster, instance) ha_cluster_corosync_quorate{job="sirikata-cluster"} == 1
          )

      - alert: ClusterWithoutQuorum
        expr: |
          count by (cluster) (up{job="sirikata-cluster"})
          unless on (cluster) ha_cluster_corosync_quorate{job="sirikata-cluster"} == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No node of {{ $labels.cluster }} reports quorum"
          description: "Its services are stopped, or its nodes cannot be reached. To see which: fab cluster.status {{ $labels.cluster }}"

      # Before `cluster.roll` restarts a node, that is in standby.
      - alert: NodeOffline
        expr: |
          sum without (status) (sirikata:node_status{status="online"}) == 0
          unless on (cluster, node) max_over_time(sirikata:node_status{status="standby"}[10m]) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} is offline"
          description: "To repair it: fab up {{ $labels.cluster }}"

      - alert: NodeNotFenced
        expr: sum without (status) (sirikata:node_status{status="unclean"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} is lost and has not been fenced"
          description: "Its services cannot start elsewhere. To see why: fab fencing.status {{ $labels.cluster }}"

      - alert: FencingOff
        expr: max by (cluster) (ha_cluster_pacemaker_stonith_enabled{job="sirikata-cluster", fence_devices!="none"}) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Fencing is off in {{ $labels.cluster }}"
          description: "A service may run twice after a failure. To enable it: fab fencing.on {{ $labels.cluster }}"

      - alert: FenceDeviceDown
        expr: max by (cluster, resource) (sirikata:resource_status{agent=~"stonith:.*", status="active"}) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The fence device {{ $labels.resource }} of {{ $labels.cluster }} does not work"
          description: "No services are recovered after a failure. To see why: fab fencing.status {{ $labels.cluster }}"

      - alert: ServiceDown
        expr: |
          max by (cluster, resource) (
            sirikata:resource_status{agent!~"stonith:.*|ocf::?sirikata:patroni", status="active"}
          ) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.resource }} runs on no node of {{ $labels.cluster }}"
          description: "To see why: fab cluster.status {{ $labels.cluster }}"

      - alert: ServiceFailing
        expr: |
          max by (cluster, resource) (
            ha_cluster_pacemaker_fail_count{job="sirikata-cluster"}
            >= (ha_cluster_pacemaker_migration_threshold{job="sirikata-cluster"} > 0)
          )
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.resource }} of {{ $labels.cluster }} has failed so often that it had to leave a node"
          description: "To see why: fab cluster.status {{ $labels.cluster }}"

      - alert: DatabaseWithoutPrimary
        expr: |
          count by (cluster, resource) (sirikata:resource_status{agent=~"ocf::?sirikata:patroni"})
          unless on (cluster, resource) sirikata:resource_status{role="promoted", status="active"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The database {{ $labels.resource }} of {{ $labels.cluster }} has no primary"
          description: "To see why: fab postgresql.status {{ $labels.cluster }} {{ $labels.resource }}"

  - name: sirikata-postgresql
    interval: 15s
    rules:
      # The value is the number of missing standbys.
      - alert: DatabaseStandbyMissing
        expr: |
          count by (cluster, database) (up{job="sirikata-postgresql"}) - 1
          - (
            count by (cluster, database) (
              pg_stat_replication_pg_wal_lsn_diff{job="sirikata-postgresql", application_name=~"node[0-9]+", state="streaming"}
            )
            or 0 * count by (cluster, database) (up{job="sirikata-postgresql"})
          ) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The database {{ $labels.database }} of {{ $labels.cluster }} lacks {{ $value }} of its standbys"
          description: "To see why: fab postgresql.status {{ $labels.cluster }} {{ $labels.database }}"

      - alert: DatabaseStandbyBehind
        expr: |
          max by (cluster, database, application_name) (
            pg_stat_replication_pg_wal_lsn_diff{job="sirikata-postgresql", application_name=~"node[0-9]+"}
          ) > 256 * 2^20
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.application_name }} is {{ $value | humanize1024 }}B behind the database {{ $labels.database }} of {{ $labels.cluster }}"
          description: "To see more: fab postgresql.status {{ $labels.cluster }} {{ $labels.database }}"

      - alert: DatabaseArchivingFails
        expr: |
          max by (cluster, database) (
            increase(pg_stat_archiver_failed_count{job="sirikata-postgresql"}[5m]) > 0
            and increase(pg_stat_archiver_archived_count{job="sirikata-postgresql"}[5m]) == 0
          )
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The database {{ $labels.database }} of {{ $labels.cluster }} cannot archive its WAL"
          description: "Its backups lack the latest writes. To see why: fab service.logs {{ $labels.cluster }} {{ $labels.database }}"

      - alert: DatabaseConnectionsNearlyUsed
        expr: |
          sum by (cluster, database, instance) (pg_stat_database_numbackends{job="sirikata-postgresql"})
          / max by (cluster, database, instance) (pg_settings_max_connections{job="sirikata-postgresql"}) > 0.9
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The database {{ $labels.database }} of {{ $labels.cluster }} uses {{ $value | humanizePercentage }} of its connections on {{ $labels.instance }}"
          description: "Close idle connections, or raise max_connections."

  - name: sirikata-node
    interval: 15s
    rules:
      - alert: DiskNearlyFull
        expr: |
          min by (cluster, instance, mountpoint) (
            node_filesystem_avail_bytes{job="sirikata-node"}
            / node_filesystem_size_bytes{job="sirikata-node"}
            and node_filesystem_readonly{job="sirikata-node"} == 0
          ) < 0.1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.mountpoint }} on {{ $labels.instance }} of {{ $labels.cluster }} has {{ $value | humanizePercentage }} free"
          description: "Services and databases stop when they cannot write."

      - alert: InodesNearlyUsed
        expr: |
          min by (cluster, instance, mountpoint) (
            node_filesystem_files_free{job="sirikata-node"}
            / node_filesystem_files{job="sirikata-node"}
            and node_filesystem_readonly{job="sirikata-node"} == 0
          ) < 0.1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.mountpoint }} on {{ $labels.instance }} of {{ $labels.cluster }} has {{ $value | humanizePercentage }} of its inodes free"
          description: "Services and databases stop when they cannot create files."

      - alert: MemoryNearlyFull
        expr: node_memory_MemAvailable_bytes{job="sirikata-node"} / node_memory_MemTotal_bytes{job="sirikata-node"} < 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.cluster }} has {{ $value | humanizePercentage }} of its memory available"
          description: "A node that stalls is fenced."

      # Other rules cover a node that Pacemaker misses, and a cluster without quorum.
      - alert: ExporterDown
        expr: |
          up{job=~"sirikata-(node|cluster|postgresql)"} == 0
          and on (cluster, instance) label_replace(sirikata:node_status{status="online"} == 1, "instance", "$1", "node", "(.*)")
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.job }} on {{ $labels.instance }} of {{ $labels.cluster }}"
          description: "To repair it: fab up {{ $labels.cluster }}. If its address has changed: fab metrics.config {{ $labels.cluster }}"

  # The monitor of each node writes these metrics for its node exporter.
  - name: sirikata-storage
    interval: 15s
    rules:
      - alert: VolumeReplicaMissing
        expr: sirikata_volumes_connected_replicas{job="sirikata-node"} < sirikata_volumes_replicas
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.cluster }} can use only {{ $value }} replicas of the volumes"
          description: "To see why: fab cluster.status {{ $labels.cluster }}"

      - alert: VolumeHealingStalled
        expr: sirikata_volumes_healing_stalled_seconds{job="sirikata-node"} >= 600
        labels: {severity: warning}
        annotations:
          summary: "The healing of volumes from {{ $labels.instance }} of {{ $labels.cluster }} makes no progress"
          description: "See on that node: journalctl -u sirikata-volumes-heal"

      - alert: VolumeSplitBrain
        expr: max by (cluster) (sirikata_volumes_split_brain_files{job="sirikata-node"}) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The replicas of the volumes of {{ $labels.cluster }} disagree"
          description: "To see the files: fab cluster.status {{ $labels.cluster }}"

      - alert: VolumesNearlyFull
        expr: sirikata_volumes_free_bytes{job="sirikata-node"} / sirikata_volumes_disk_bytes < 0.1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.cluster }} has {{ $value | humanizePercentage }} of its disk left for volumes"
          description: "Delete files, or enlarge the disk."

      - alert: VolumeBackupLate
        expr: time() - max by (cluster, volume) (sirikata_volume_backup_timestamp_seconds{job="sirikata-node"}) > 36 * 3600
        labels: {severity: warning}
        annotations:
          summary: "The last backup of the volume {{ $labels.volume }} of {{ $labels.cluster }} is {{ $value | humanizeDuration }} old"
          description: "To see why: fab volume.backup {{ $labels.cluster }} {{ $labels.volume }}"

      - alert: RedisWithoutPrimary
        expr: max by (cluster, redis) (sirikata_redis_primary{job="sirikata-node"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The Redis {{ $labels.redis }} of {{ $labels.cluster }} has no primary"
          description: "To see why: fab service.logs {{ $labels.cluster }} {{ $labels.redis }}"

      - alert: RedisReplicaMissing
        expr: max by (cluster, redis) (sirikata_redis_missing_replicas{job="sirikata-node"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The Redis {{ $labels.redis }} of {{ $labels.cluster }} lacks {{ $value }} of its replicas"
          description: "To see why: fab cluster.status {{ $labels.cluster }}"

      - alert: RedisMemoryNearlyFull
        expr: |
          max by (cluster, redis) (
            sirikata_redis_memory_bytes{job="sirikata-node"} / sirikata_redis_memory_limit_bytes
            unless sirikata_redis_evicts == 1
          ) >= 0.9
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The Redis {{ $labels.redis }} of {{ $labels.cluster }} uses {{ $value | humanizePercentage }} of its memory"
          description: "It refuses writes when that is full. Work its queues off, or raise its key 'memory'."

      - alert: RedisPersistenceFailing
        expr: sirikata_redis_persistence_failing{job="sirikata-node"} == 1
        labels: {severity: warning}
        annotations:
          summary: "The Redis {{ $labels.redis }} of {{ $labels.cluster }} cannot save its data on {{ $labels.instance }}"
          description: "To see why: fab service.logs {{ $labels.cluster }} {{ $labels.redis }}"
