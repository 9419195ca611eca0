# Alert rules for Prometheus. docs/metrics.md describes the metrics, and what to do for each alert; a test compares the names and labels.
# alerts-test.yaml has a case for each alert: promtool test rules infra/prometheus/alerts-test.yaml
groups:
  - name: orleansgeo
    rules:
      - alert: GeoNothingScraped
        expr: 'absent(orleansgeo_cluster_ranges)'
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'Prometheus has no metrics of any node, so no other alert of OrleansGeo can fire'
          runbook: docs/metrics.md#alert-nothing-scraped
      - alert: GeoNodeNotScraped
        expr: 'max by (peer, peer_region) (orleansgeo_peer_live) == 1 unless on (peer) label_replace(orleansgeo_replica_held, "peer", "$1", "node", "(.+)") and on (peer_region) label_replace(orleansgeo_replica_held, "peer_region", "$1", "region", "(.+)")'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'node {{ $labels.peer }} in {{ $labels.peer_region }} is live, but Prometheus has no metrics of it'
          runbook: docs/metrics.md#alert-node-not-scraped
      - alert: GeoRangesWithoutQuorum
        expr: 'max(orleansgeo_cluster_ranges_without_quorum) > 0'
        for: 15s
        labels:
          severity: critical
        annotations:
          summary: '{{ $value }} ranges have no quorum'
          runbook: docs/metrics.md#alert-ranges-without-quorum
      - alert: GeoRegionCutOff
        expr: 'min by (region) (orleansgeo_cluster_ranges_unreachable) > 0'
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: 'no node in {{ $labels.region }} reaches a majority of {{ $value }} ranges'
          runbook: docs/metrics.md#alert-region-cut-off
      - alert: GeoGoalUnmet
        expr: 'max by (goal) (orleansgeo_cluster_ranges_goal_unmet) > 0'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} ranges would not survive the loss of a {{ $labels.goal }}'
          runbook: docs/metrics.md#alert-goal-unmet
      - alert: GeoReplicasMisplaced
        expr: 'sum(orleansgeo_replica_misplaced) > 0'
        for: 60m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} ranges are not where their tables require them'
          runbook: docs/metrics.md#alert-replicas-misplaced
      - alert: GeoNodeSilent
        expr: 'max by (peer, peer_region) (orleansgeo_peer_live) == 0'
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'node {{ $labels.peer }} in {{ $labels.peer_region }} does not answer heartbeats'
          runbook: docs/metrics.md#alert-node-silent
      - alert: GeoStaleReadsLag
        expr: 'max by (region, home_region) (orleansgeo_closed_timestamp_lag_seconds) > 30'
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'stale reads in {{ $labels.region }} of ranges with home region {{ $labels.home_region }} are {{ $value }} s behind'
          runbook: docs/metrics.md#alert-stale-reads-lag
      - alert: GeoSyncsSlow
        expr: 'histogram_quantile(0.99, sum by (le, node) (rate(orleansgeo_storage_sync_duration_seconds_bucket[5m]))) > 0.5'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'one in a hundred syncs of {{ $labels.node }} takes {{ $value }} s'
          runbook: docs/metrics.md#alert-syncs-slow
      - alert: GeoTurnsLong
        expr: 'max by (node) (orleansgeo_node_turn_longest_seconds) > 0.25'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.node }} repeatedly stands still for {{ $value }} s'
          runbook: docs/metrics.md#alert-turns-long
      - alert: GeoRangeOversized
        expr: 'sum(orleansgeo_replica_oversized) > 0'
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} ranges are too large and cannot be split, so they slow their writers'
          runbook: docs/metrics.md#alert-range-oversized
      - alert: GeoDiskFillsUp
        expr: 'min by (node) (orleansgeo_storage_free_bytes / orleansgeo_storage_free_min_bytes) < 2'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'the disk of {{ $labels.node }} has {{ $value }} times the free space below which it accepts no new data'
          runbook: docs/metrics.md#alert-disk-fills-up
      - alert: GeoDiskFull
        expr: 'min by (node) (orleansgeo_storage_free_bytes / orleansgeo_storage_free_min_bytes) < 1'
        for: 15s
        labels:
          severity: critical
        annotations:
          summary: 'the disk of {{ $labels.node }} is nearly full, and the node accepts no new data'
          runbook: docs/metrics.md#alert-disk-full
      - alert: GeoDiskDamaged
        expr: 'max by (node) (orleansgeo_storage_damaged) > 0'
        for: 15s
        labels:
          severity: warning
        annotations:
          summary: 'data on the disk of {{ $labels.node }} was damaged'
          runbook: docs/metrics.md#alert-disk-damaged
      - alert: GeoReplicasDiffer
        expr: 'min by (peer) (orleansgeo_replica_differing_range) > 0'
        for: 15s
        labels:
          severity: critical
        annotations:
          summary: 'the replica of range {{ $value | printf "%.0f" }} on {{ $labels.peer }} differs from other replicas'
          runbook: docs/metrics.md#alert-replicas-differ
      - alert: GeoCertificateExpires
        expr: 'orleansgeo_certificate_remaining_seconds < 1209600 and orleansgeo_certificate_remaining_seconds / orleansgeo_certificate_lifetime_seconds < 0.25'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'the certificate of {{ $labels.instance }} for {{ $labels.certificate }} expires in {{ $value | humanizeDuration }}'
          runbook: docs/metrics.md#alert-certificate-expires
      - alert: GeoApiKeyExpires
        expr: 'min(orleansgeo_api_key_remaining_seconds) < 1209600'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'an API key expires within two weeks, or has expired'
          runbook: docs/metrics.md#alert-api-key-expires
      - alert: GeoAuditLogNotWritten
        expr: 'orleansgeo_audit_waiting > 0'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} has {{ $value }} entries of the audit log that it cannot write'
          runbook: docs/metrics.md#alert-audit-log-not-written
      - alert: GeoBackupFailed
        expr: 'max by (schedule) (orleansgeo_backup_schedule_failed) > 0'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'the last backup of the schedule {{ $labels.schedule }} failed'
          runbook: docs/metrics.md#alert-backup-failed
      - alert: GeoBackupOverdue
        expr: 'min by (schedule) (orleansgeo_backup_schedule_overdue_seconds) > 0'
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: 'a backup of the schedule {{ $labels.schedule }} is overdue by {{ $value | humanizeDuration }}'
          runbook: docs/metrics.md#alert-backup-overdue
      - alert: GeoBackupRetentionFailed
        expr: 'max by (schedule) (orleansgeo_backup_schedule_retention_failed) > 0'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'the schedule {{ $labels.schedule }} cannot delete its old backups'
          runbook: docs/metrics.md#alert-backup-retention-failed
      - alert: GeoBackupOperationFailed
        expr: 'max by (kind) (orleansgeo_backup_operations_failed) > 0'
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} operations of the kind {{ $labels.kind }} failed in the last hour'
          runbook: docs/metrics.md#alert-backup-operation-failed
      - alert: GeoLeadersMove
        expr: 'sum(increase(orleansgeo_replication_leaderships_gained_total[10m])) > max(orleansgeo_cluster_ranges)'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} leader changes in ten minutes'
          runbook: docs/metrics.md#alert-leaders-move
      - alert: GeoOverloaded
        expr: 'sum by (region) (rate(orleansgeo_gateway_request_duration_seconds_count{outcome="overloaded"}[5m])) / sum by (region) (rate(orleansgeo_gateway_request_duration_seconds_count[5m])) > 0.01'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.region }} rejects {{ $value | humanizePercentage }} of requests because of overload'
          runbook: docs/metrics.md#alert-overloaded
      - alert: GeoOutcomesUnknown
        expr: 'sum by (region) (rate(orleansgeo_gateway_request_duration_seconds_count{outcome="outcome_unknown"}[5m])) > 0'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.region }} answers {{ $value }} writes per second with an unknown outcome'
          runbook: docs/metrics.md#alert-outcomes-unknown
      - alert: GeoReplicaFarBehind
        expr: 'max by (peer) (orleansgeo_peer_entries_behind) > 100000'
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'a replica on {{ $labels.peer }} is {{ $value }} log entries behind'
          runbook: docs/metrics.md#alert-replica-far-behind
      - alert: GeoMessagesDropped
        expr: 'sum by (node) (rate(orleansgeo_peer_dropped_total{why="bound"}[5m])) > 0'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.node }} drops {{ $value }} messages per second to peers that do not receive them'
          runbook: docs/metrics.md#alert-messages-dropped
      - alert: GeoMembershipDatabaseSilent
        expr: 'sum by (acceptor) (rate(orleansgeo_membership_acceptor_no_answers_total[5m])) > 0.1'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'membership database {{ $labels.acceptor }} does not answer'
          runbook: docs/metrics.md#alert-membership-database-silent
      # A silo counts a refusal once: the counter begins at 1 and stays there, and Prometheus sees no increase. So the refusal itself fires,
      # until the database counts again for every silo. The silo that finds the fault names the reason; to the others the database is then
      # quarantined, which is the reason only where no silo knows a better one.
      - alert: GeoMembershipDatabaseUnfit
        expr: '(sum by (acceptor, reason) (orleansgeo_membership_acceptor_refusals_total{reason!="Quarantined"}) or on (acceptor) sum by (acceptor, reason) (orleansgeo_membership_acceptor_refusals_total)) > 0 unless on (acceptor) min by (acceptor) (orleansgeo_membership_acceptor_fit) == 1'
        for: 0s
        labels:
          severity: critical
        annotations:
          summary: 'membership database {{ $labels.acceptor }} is excluded: {{ $labels.reason }}'
          runbook: docs/metrics.md#alert-membership-database-unfit
      # A wait ends with the timeout of its request, so a blocked writer shows as a series of waits.
      - alert: GeoLockWaits
        expr: 'max by (node) (max_over_time(orleansgeo_session_lock_wait_longest_seconds[1m])) > 3'
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'requests on {{ $labels.node }} wait up to {{ $value }} s for locks'
          runbook: docs/metrics.md#alert-lock-waits
      - alert: GeoIdleTransaction
        expr: 'max by (node) (orleansgeo_session_idle_transaction_longest_seconds) > 120'
        for: 0s
        labels:
          severity: warning
        annotations:
          summary: 'a transaction on {{ $labels.node }} has been idle for {{ $value }} s'
          runbook: docs/metrics.md#alert-idle-transaction
      - alert: GeoEventsFailed
        expr: 'max by (provider) (orleansgeo_provider_failed_events) > 0'
        for: 0s
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} events of the stream provider {{ $labels.provider }} were not delivered'
          runbook: docs/metrics.md#alert-events-failed
