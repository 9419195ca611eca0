# A test case for each alert: the series of nodes, and when Prometheus fires the alert. Run it with
#   promtool test rules infra/prometheus/alerts-test.yaml
# The value of a series is written START+STEPxCOUNT; _ is a scrape without the series. Counters with labels start with their first event.
rule_files: [alerts.yaml]
evaluation_interval: 15s
tests:
  - name: nothing is scraped
    interval: 15s
    input_series:
      - series: 'orleansgeo_cluster_ranges{node="n1",region="us-east1",zone="us-east1-a"}'
        values: '12x20 _x100'
    alert_rule_test:
      - {eval_time: 5m, alertname: GeoNothingScraped, exp_alerts: []}
      - eval_time: 16m
        alertname: GeoNothingScraped
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: 'Prometheus has no metrics of any node, so no other alert of OrleansGeo can fire'
              runbook: docs/metrics.md#alert-nothing-scraped

  - name: one node of three is not scraped, and one is down
    interval: 15s
    input_series:
      - series: 'orleansgeo_replica_held{node="n1",region="us-east1",zone="us-east1-a"}'
        values: '5x100'
      - series: 'orleansgeo_peer_live{node="n1",region="us-east1",zone="us-east1-a",peer="n2",peer_region="us-east1"}'
        values: '1x100'
      - series: 'orleansgeo_peer_live{node="n1",region="us-east1",zone="us-east1-a",peer="n3",peer_region="europe-west1"}'
        values: '1x20 0x80'
      # This Prometheus looks after one region only.
      - series: 'orleansgeo_peer_live{node="n1",region="us-east1",zone="us-east1-a",peer="n4",peer_region="us-west1"}'
        values: '1x100'
    alert_rule_test:
      - eval_time: 16m
        alertname: GeoNodeNotScraped
        exp_alerts:
          - exp_labels: {severity: warning, peer: n2, peer_region: us-east1}
            exp_annotations:
              summary: 'node n2 in us-east1 is live, but Prometheus has no metrics of it'
              runbook: docs/metrics.md#alert-node-not-scraped
      - {eval_time: 5m, alertname: GeoNodeSilent, exp_alerts: []}
      - eval_time: 16m
        alertname: GeoNodeSilent
        exp_alerts:
          - exp_labels: {severity: warning, peer: n3, peer_region: europe-west1}
            exp_annotations:
              summary: 'node n3 in europe-west1 does not answer heartbeats'
              runbook: docs/metrics.md#alert-node-silent

  - name: a region is lost, as one node of each region that is left sees it
    interval: 15s
    input_series:
      - series: 'orleansgeo_cluster_ranges_without_quorum{node="n4",region="us-west1",zone="us-west1-a"}'
        values: '0x10 3x100'
      - series: 'orleansgeo_cluster_ranges_without_quorum{node="n7",region="europe-west1",zone="europe-west1-a"}'
        values: '0x10 3x100'
      - series: 'orleansgeo_cluster_ranges_goal_unmet{node="n4",region="us-west1",zone="us-west1-a",goal="region"}'
        values: '0x10 4x100'
      - series: 'orleansgeo_cluster_ranges_goal_unmet{node="n4",region="us-west1",zone="us-west1-a",goal="zone"}'
        values: '0x110'
      - series: 'orleansgeo_closed_timestamp_lag_seconds{node="n4",region="us-west1",zone="us-west1-a",home_region="us-east1"}'
        values: '0.5x10 0.5+15x100'
      - series: 'orleansgeo_closed_timestamp_lag_seconds{node="n4",region="us-west1",zone="us-west1-a",home_region="us-west1"}'
        values: '0.5x110'
    alert_rule_test:
      - {eval_time: 2m, alertname: GeoRangesWithoutQuorum, exp_alerts: []}
      - eval_time: 4m
        alertname: GeoRangesWithoutQuorum
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: '3 ranges have no quorum'
              runbook: docs/metrics.md#alert-ranges-without-quorum
      - {eval_time: 10m, alertname: GeoGoalUnmet, exp_alerts: []}
      - eval_time: 15m
        alertname: GeoGoalUnmet
        exp_alerts:
          - exp_labels: {severity: warning, goal: region}
            exp_annotations:
              summary: '4 ranges would not survive the loss of a region'
              runbook: docs/metrics.md#alert-goal-unmet
      - eval_time: 10m
        alertname: GeoStaleReadsLag
        exp_alerts:
          - exp_labels: {severity: warning, region: us-west1, home_region: us-east1}
            exp_annotations:
              summary: 'stale reads in us-west1 of ranges with home region us-east1 are 435.5 s behind'
              runbook: docs/metrics.md#alert-stale-reads-lag

  - name: all nodes of one region are cut off, and one node of another
    interval: 15s
    input_series:
      - series: 'orleansgeo_cluster_ranges_unreachable{node="n1",region="us-east1",zone="us-east1-a"}'
        values: '0x10 9x50'
      - series: 'orleansgeo_cluster_ranges_unreachable{node="n2",region="us-east1",zone="us-east1-b"}'
        values: '0x10 9x50'
      - series: 'orleansgeo_cluster_ranges_unreachable{node="n4",region="us-west1",zone="us-west1-a"}'
        values: '0x10 9x50'
      - series: 'orleansgeo_cluster_ranges_unreachable{node="n5",region="us-west1",zone="us-west1-b"}'
        values: '0x60'
    alert_rule_test:
      - eval_time: 5m
        alertname: GeoRegionCutOff
        exp_alerts:
          - exp_labels: {severity: critical, region: us-east1}
            exp_annotations:
              summary: 'no node in us-east1 reaches a majority of 9 ranges'
              runbook: docs/metrics.md#alert-region-cut-off

  - name: ranges stay where they should not be, and a replica stays behind
    interval: 1m
    input_series:
      - series: 'orleansgeo_replica_misplaced{node="n1",region="us-east1",zone="us-east1-a"}'
        values: '2x120'
      - series: 'orleansgeo_peer_entries_behind{node="n1",region="us-east1",zone="us-east1-a",peer="n2",peer_region="us-east1"}'
        values: '100+10000x120'
    alert_rule_test:
      - {eval_time: 59m, alertname: GeoReplicasMisplaced, exp_alerts: []}
      - eval_time: 61m
        alertname: GeoReplicasMisplaced
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: '2 ranges are not where their tables require them'
              runbook: docs/metrics.md#alert-replicas-misplaced
      - {eval_time: 20m, alertname: GeoReplicaFarBehind, exp_alerts: []}
      - eval_time: 30m
        alertname: GeoReplicaFarBehind
        exp_alerts:
          - exp_labels: {severity: warning, peer: n2}
            exp_annotations:
              summary: 'a replica on n2 is 300100 log entries behind'
              runbook: docs/metrics.md#alert-replica-far-behind

  - name: the disk of one node takes 0.6 s for a sync, that of another 1 ms
    interval: 15s
    input_series:
      - series: 'orleansgeo_storage_sync_duration_seconds_bucket{node="n1",region="us-east1",zone="us-east1-a",le="0.5"}'
        values: '0x80'
      - series: 'orleansgeo_storage_sync_duration_seconds_bucket{node="n1",region="us-east1",zone="us-east1-a",le="0.75"}'
        values: '0+20x80'
      - series: 'orleansgeo_storage_sync_duration_seconds_bucket{node="n1",region="us-east1",zone="us-east1-a",le="+Inf"}'
        values: '0+20x80'
      - series: 'orleansgeo_storage_sync_duration_seconds_bucket{node="n2",region="us-east1",zone="us-east1-b",le="0.001"}'
        values: '0+900x80'
      - series: 'orleansgeo_storage_sync_duration_seconds_bucket{node="n2",region="us-east1",zone="us-east1-b",le="+Inf"}'
        values: '0+900x80'
    alert_rule_test:
      - eval_time: 12m
        alertname: GeoSyncsSlow
        exp_alerts:
          - exp_labels: {severity: warning, node: n1}
            exp_annotations:
              summary: 'one in a hundred syncs of n1 takes 0.7475 s'
              runbook: docs/metrics.md#alert-syncs-slow

  - name: one node stands still for 0.5 s again and again, another did so once
    interval: 15s
    input_series:
      - series: 'orleansgeo_node_turn_longest_seconds{node="n1",region="us-east1",zone="us-east1-a"}'
        values: '0.5x40'
      - series: 'orleansgeo_node_turn_longest_seconds{node="n2",region="us-east1",zone="us-east1-b"}'
        values: '0.005x20 0.5x3 0.005x20'
    alert_rule_test:
      - eval_time: 6m
        alertname: GeoTurnsLong
        exp_alerts:
          - exp_labels: {severity: warning, node: n1}
            exp_annotations:
              summary: 'n1 repeatedly stands still for 0.5 s'
              runbook: docs/metrics.md#alert-turns-long

  - name: the disk of one node has a quarter of the space it wants, another 1.5 times as much, a third enough
    interval: 15s
    input_series:
      - series: 'orleansgeo_storage_free_bytes{node="n1",region="us-east1",zone="us-east1-a"}'
        values: '268435456x40'
      - series: 'orleansgeo_storage_free_min_bytes{node="n1",region="us-east1",zone="us-east1-a"}'
        values: '1073741824x40'
      - series: 'orleansgeo_storage_free_bytes{node="n2",region="us-east1",zone="us-east1-b"}'
        values: '1610612736x40'
      - series: 'orleansgeo_storage_free_min_bytes{node="n2",region="us-east1",zone="us-east1-b"}'
        values: '1073741824x40'
      - series: 'orleansgeo_storage_free_bytes{node="n3",region="us-east1",zone="us-east1-c"}'
        values: '10737418240x40'
      - series: 'orleansgeo_storage_free_min_bytes{node="n3",region="us-east1",zone="us-east1-c"}'
        values: '1073741824x40'
    alert_rule_test:
      - eval_time: 1m
        alertname: GeoDiskFull
        exp_alerts:
          - exp_labels: {severity: critical, node: n1}
            exp_annotations:
              summary: 'the disk of n1 is nearly full, and the node accepts no new data'
              runbook: docs/metrics.md#alert-disk-full
      - eval_time: 6m
        alertname: GeoDiskFillsUp
        exp_alerts:
          - exp_labels: {severity: warning, node: n1}
            exp_annotations:
              summary: 'the disk of n1 has 0.25 times the free space below which it accepts no new data'
              runbook: docs/metrics.md#alert-disk-fills-up
          - exp_labels: {severity: warning, node: n2}
            exp_annotations:
              summary: 'the disk of n2 has 1.5 times the free space below which it accepts no new data'
              runbook: docs/metrics.md#alert-disk-fills-up

  - name: a range is oversized for a moment before its split, and later one stays so while its lease moves
    interval: 1m
    input_series:
      - series: 'orleansgeo_replica_oversized{node="n1",region="us-east1",zone="us-east1-a"}'
        values: '0 1 0 0 0 1 1 0 0 0'
      - series: 'orleansgeo_replica_oversized{node="n2",region="us-east1",zone="us-east1-b"}'
        values: '0 0 0 0 0 0 0 1 1 1'
    alert_rule_test:
      - {eval_time: 1m, alertname: GeoRangeOversized, exp_alerts: []}
      - {eval_time: 4m, alertname: GeoRangeOversized, exp_alerts: []}
      - eval_time: 8m
        alertname: GeoRangeOversized
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: '1 ranges are too large and cannot be split, so they slow their writers'
              runbook: docs/metrics.md#alert-range-oversized

  - name: one certificate expires in ten days, one is new, and one is valid for a day and renewed in time
    interval: 15s
    input_series:
      - series: 'orleansgeo_certificate_remaining_seconds{instance="n1",certificate="https"}'
        values: '864000x40'
      - series: 'orleansgeo_certificate_lifetime_seconds{instance="n1",certificate="https"}'
        values: '31536000x40'
      - series: 'orleansgeo_certificate_remaining_seconds{instance="n1",certificate="silo"}'
        values: '31000000x40'
      - series: 'orleansgeo_certificate_lifetime_seconds{instance="n1",certificate="silo"}'
        values: '31536000x40'
      - series: 'orleansgeo_certificate_remaining_seconds{instance="n2",certificate="https"}'
        values: '43200x40'
      - series: 'orleansgeo_certificate_lifetime_seconds{instance="n2",certificate="https"}'
        values: '86400x40'
    alert_rule_test:
      - eval_time: 8m
        alertname: GeoCertificateExpires
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1, certificate: https}
            exp_annotations:
              summary: 'the certificate of n1 for https expires in 10d 0h 0m 0s'
              runbook: docs/metrics.md#alert-certificate-expires

  - name: an API key expires in a month, and then another in ten days
    interval: 15s
    input_series:
      - series: 'orleansgeo_api_key_remaining_seconds{instance="n1"}'
        values: '2592000x40 864000x40'
    alert_rule_test:
      - eval_time: 8m
        alertname: GeoApiKeyExpires
        exp_alerts: []
      - eval_time: 18m
        alertname: GeoApiKeyExpires
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: 'an API key expires within two weeks, or has expired'
              runbook: docs/metrics.md#alert-api-key-expires

  - name: the audit log of one node cannot be written
    interval: 15s
    input_series:
      - series: 'orleansgeo_audit_waiting{instance="n1"}'
        values: '7x40'
      - series: 'orleansgeo_audit_waiting{instance="n2"}'
        values: '0x40'
    alert_rule_test:
      - eval_time: 8m
        alertname: GeoAuditLogNotWritten
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1}
            exp_annotations:
              summary: 'n1 has 7 entries of the audit log that it cannot write'
              runbook: docs/metrics.md#alert-audit-log-not-written

  - name: every range changes its leader more often than once in ten minutes
    interval: 15s
    input_series:
      - series: 'orleansgeo_cluster_ranges{node="n1",region="us-east1",zone="us-east1-a"}'
        values: '10x120'
      - series: 'orleansgeo_replication_leaderships_gained_total{node="n1",region="us-east1",zone="us-east1-a"}'
        values: '5+1x120'
    alert_rule_test:
      - eval_time: 25m
        alertname: GeoLeadersMove
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: '40 leader changes in ten minutes'
              runbook: docs/metrics.md#alert-leaders-move

  - name: some requests are refused as too many, and some writes end with an unknown outcome
    interval: 15s
    input_series:
      - series: 'orleansgeo_gateway_request_duration_seconds_count{node="n1",region="us-east1",zone="us-east1-a",operation="write-row",outcome="ok",wan_round_trips="0"}'
        values: '0+100x80'
      - series: 'orleansgeo_gateway_request_duration_seconds_count{node="n1",region="us-east1",zone="us-east1-a",operation="write-row",outcome="overloaded",wan_round_trips="0"}'
        values: '_x10 1+5x70'
      - series: 'orleansgeo_gateway_request_duration_seconds_count{node="n1",region="us-east1",zone="us-east1-a",operation="write-row",outcome="outcome_unknown",wan_round_trips="1"}'
        values: '_x10 1+1x70'
    alert_rule_test:
      - eval_time: 15m
        alertname: GeoOverloaded
        exp_alerts:
          - exp_labels: {severity: warning, region: us-east1}
            exp_annotations:
              summary: 'us-east1 rejects 4.717% of requests because of overload'
              runbook: docs/metrics.md#alert-overloaded
      - eval_time: 15m
        alertname: GeoOutcomesUnknown
        exp_alerts:
          - exp_labels: {severity: warning, region: us-east1}
            exp_annotations:
              summary: 'us-east1 answers 0.06666666666666667 writes per second with an unknown outcome'
              runbook: docs/metrics.md#alert-outcomes-unknown

  - name: messages to a slow peer are dropped
    interval: 15s
    input_series:
      - series: 'orleansgeo_peer_dropped_total{node="n1",region="us-east1",zone="us-east1-a",lane="bulk",why="bound"}'
        values: '_x10 1+3x70'
    alert_rule_test:
      - eval_time: 15m
        alertname: GeoMessagesDropped
        exp_alerts:
          - exp_labels: {severity: warning, node: n1}
            exp_annotations:
              summary: 'n1 drops 0.2 messages per second to peers that do not receive them'
              runbook: docs/metrics.md#alert-messages-dropped

  - name: a membership database is down, and three silos ask it every five seconds
    interval: 15s
    input_series:
      - series: 'orleansgeo_membership_acceptor_no_answers_total{instance="n1",acceptor="us-east1"}'
        values: '_x10 1+3x70'
      - series: 'orleansgeo_membership_acceptor_no_answers_total{instance="n2",acceptor="us-east1"}'
        values: '_x10 1+3x70'
    alert_rule_test:
      - eval_time: 15m
        alertname: GeoMembershipDatabaseSilent
        exp_alerts:
          - exp_labels: {severity: warning, acceptor: us-east1}
            exp_annotations:
              summary: 'membership database us-east1 does not answer'
              runbook: docs/metrics.md#alert-membership-database-silent

  - name: a membership database comes back from an old backup, and is readmitted after 20 minutes
    interval: 15s
    input_series:
      - series: 'orleansgeo_membership_acceptor_refusals_total{instance="n1",acceptor="us-east1",reason="Regressed"}'
        values: '_x20 1x200'
      - series: 'orleansgeo_membership_acceptor_refusals_total{instance="n2",acceptor="us-east1",reason="Quarantined"}'
        values: '_x21 1x200'
      - series: 'orleansgeo_membership_acceptor_fit{instance="n1",acceptor="us-east1"}'
        values: '1x20 0x79 1x100'
      - series: 'orleansgeo_membership_acceptor_fit{instance="n2",acceptor="us-east1"}'
        values: '1x21 0x79 1x99'
    alert_rule_test:
      - {eval_time: 5m, alertname: GeoMembershipDatabaseUnfit, exp_alerts: []}
      - eval_time: 6m
        alertname: GeoMembershipDatabaseUnfit
        exp_alerts:
          - exp_labels: {severity: critical, acceptor: us-east1, reason: Regressed}
            exp_annotations:
              summary: 'membership database us-east1 is excluded: Regressed'
              runbook: docs/metrics.md#alert-membership-database-unfit
      - eval_time: 24m
        alertname: GeoMembershipDatabaseUnfit
        exp_alerts:
          - exp_labels: {severity: critical, acceptor: us-east1, reason: Regressed}
            exp_annotations:
              summary: 'membership database us-east1 is excluded: Regressed'
              runbook: docs/metrics.md#alert-membership-database-unfit
      - {eval_time: 26m, alertname: GeoMembershipDatabaseUnfit, exp_alerts: []}

  - name: silos that were started since only know that the database is quarantined
    interval: 15s
    input_series:
      - series: 'orleansgeo_membership_acceptor_refusals_total{instance="n1",acceptor="us-east1",reason="Quarantined"}'
        values: '1x40'
      - series: 'orleansgeo_membership_acceptor_fit{instance="n1",acceptor="us-east1"}'
        values: '0x40'
      - series: 'orleansgeo_membership_acceptor_fit{instance="n1",acceptor="us-west1"}'
        values: '1x40'
    alert_rule_test:
      - eval_time: 5m
        alertname: GeoMembershipDatabaseUnfit
        exp_alerts:
          - exp_labels: {severity: critical, acceptor: us-east1, reason: Quarantined}
            exp_annotations:
              summary: 'membership database us-east1 is excluded: Quarantined'
              runbook: docs/metrics.md#alert-membership-database-unfit

  - name: a disk is damaged, and a replica differs
    interval: 15s
    input_series:
      - series: 'orleansgeo_storage_damaged{node="n1",region="us-east1",zone="us-east1-a"}'
        values: '0x20 1x100'
      - series: 'orleansgeo_replica_differing_range{node="n1",region="us-east1",zone="us-east1-a",peer="n2"}'
        values: '_x20 1234567x100'
    alert_rule_test:
      - {eval_time: 4m, alertname: GeoDiskDamaged, exp_alerts: []}
      - {eval_time: 4m, alertname: GeoReplicasDiffer, exp_alerts: []}
      - eval_time: 7m
        alertname: GeoDiskDamaged
        exp_alerts:
          - exp_labels: {severity: warning, node: n1}
            exp_annotations:
              summary: 'data on the disk of n1 was damaged'
              runbook: docs/metrics.md#alert-disk-damaged
      - eval_time: 7m
        alertname: GeoReplicasDiffer
        exp_alerts:
          - exp_labels: {severity: critical, peer: n2}
            exp_annotations:
              summary: 'the replica of range 1234567 on n2 differs from other replicas'
              runbook: docs/metrics.md#alert-replicas-differ

  - name: a scheduled backup fails
    interval: 15s
    input_series:
      - series: 'orleansgeo_backup_schedule_failed{node="n1",region="us-east1",zone="us-east1-a",schedule="nightly"}'
        values: '0x20 1x100'
    alert_rule_test:
      - {eval_time: 5m, alertname: GeoBackupFailed, exp_alerts: []}
      - eval_time: 22m
        alertname: GeoBackupFailed
        exp_alerts:
          - exp_labels: {severity: warning, schedule: nightly}
            exp_annotations:
              summary: 'the last backup of the schedule nightly failed'
              runbook: docs/metrics.md#alert-backup-failed

  - name: a scheduled backup does not end
    interval: 15s
    input_series:
      - series: 'orleansgeo_backup_schedule_overdue_seconds{node="n1",region="us-east1",zone="us-east1-a",schedule="nightly"}'
        values: '0x20 900x100'
    alert_rule_test:
      - {eval_time: 5m, alertname: GeoBackupOverdue, exp_alerts: []}
      - eval_time: 22m
        alertname: GeoBackupOverdue
        exp_alerts:
          - exp_labels: {severity: critical, schedule: nightly}
            exp_annotations:
              summary: 'a backup of the schedule nightly is overdue by 15m 0s'
              runbook: docs/metrics.md#alert-backup-overdue

  - name: old backups cannot be deleted
    interval: 15s
    input_series:
      - series: 'orleansgeo_backup_schedule_retention_failed{node="n1",region="us-east1",zone="us-east1-a",schedule="nightly"}'
        values: '0x20 1x100'
    alert_rule_test:
      - {eval_time: 5m, alertname: GeoBackupRetentionFailed, exp_alerts: []}
      - eval_time: 22m
        alertname: GeoBackupRetentionFailed
        exp_alerts:
          - exp_labels: {severity: warning, schedule: nightly}
            exp_annotations:
              summary: 'the schedule nightly cannot delete its old backups'
              runbook: docs/metrics.md#alert-backup-retention-failed

  - name: verifications fail
    interval: 15s
    input_series:
      - series: 'orleansgeo_backup_operations_failed{node="n1",region="us-east1",zone="us-east1-a",kind="verify-backup"}'
        values: '0x20 2x100'
    alert_rule_test:
      - {eval_time: 5m, alertname: GeoBackupOperationFailed, exp_alerts: []}
      - eval_time: 22m
        alertname: GeoBackupOperationFailed
        exp_alerts:
          - exp_labels: {severity: warning, kind: verify-backup}
            exp_annotations:
              summary: '2 operations of the kind verify-backup failed in the last hour'
              runbook: docs/metrics.md#alert-backup-operation-failed

  - name: one long wait, and later a writer that waits again and again
    interval: 15s
    input_series:
      - series: 'orleansgeo_session_lock_wait_longest_seconds{node="n1",region="us-east1",zone="us-east1-a"}'
        values: '0x4 10 25 0x14 4 0 4 0 4 0 4 0 4 0 4 0 4 0 4 0'
    alert_rule_test:
      - {eval_time: 4m, alertname: GeoLockWaits, exp_alerts: []}
      - eval_time: 9m
        alertname: GeoLockWaits
        exp_alerts:
          - exp_labels: {severity: warning, node: n1}
            exp_annotations:
              summary: 'requests on n1 wait up to 4 s for locks'
              runbook: docs/metrics.md#alert-lock-waits

  - name: a transaction is left open
    interval: 15s
    input_series:
      - series: 'orleansgeo_session_idle_transaction_longest_seconds{node="n1",region="us-east1",zone="us-east1-a"}'
        values: '0+15x20'
    alert_rule_test:
      - {eval_time: 2m, alertname: GeoIdleTransaction, exp_alerts: []}
      - eval_time: 3m
        alertname: GeoIdleTransaction
        exp_alerts:
          - exp_labels: {severity: warning, node: n1}
            exp_annotations:
              summary: 'a transaction on n1 has been idle for 180 s'
              runbook: docs/metrics.md#alert-idle-transaction

  - name: events of a stream fail
    interval: 15s
    input_series:
      - series: 'orleansgeo_provider_failed_events{provider="walks"}'
        values: '0x20 3x100'
    alert_rule_test:
      - {eval_time: 4m, alertname: GeoEventsFailed, exp_alerts: []}
      - eval_time: 7m
        alertname: GeoEventsFailed
        exp_alerts:
          - exp_labels: {severity: warning, provider: walks}
            exp_annotations:
              summary: '3 events of the stream provider walks were not delivered'
              runbook: docs/metrics.md#alert-events-failed
