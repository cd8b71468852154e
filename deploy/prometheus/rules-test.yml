# Each alert fires by its cause; none fires in a healthy hour.
rule_files: [rules.yml]
evaluation_interval: 30s
tests:
  - name: a healthy hour
    interval: 15s
    input_series:
      - series: 'up{job="millrace",instance="a"}'
        values: '1x240'
      - series: 'millrace_consumer_group_uncommitted_topics{group="console-consumer-4711",instance="a"}'
        values: '1x240'
      - series: 'millrace_consumer_group_leases_failing{group="g",instance="a"}'
        values: '0x240'
      - series: 'millrace_mirror_lag_seconds{mirror="dr",stream="orders",instance="a"}'
        values: '2x240'
      - series: 'millrace_consumer_group_exhausted_records{group="jobs",instance="a"}'
        values: '0x240'
      - series: 'millrace_consumer_group_expired_offsets{group="jobs",instance="a"}'
        values: '0x240'
      - series: 'millrace_mirror_stalled{mirror="dr",stream="orders",instance="a"}'
        values: '0x240'
      - series: 'millrace_transaction_oldest_age_seconds{instance="a"}'
        values: '600x240'
      - series: 'millrace_heap_retained_ratio{instance="a"}'
        values: '0.81x240'
      - series: 'millrace_limit_used{limit="kafka-groups",instance="a"}'
        values: '15000x240'
      - series: 'millrace_limit_max{limit="kafka-groups",instance="a"}'
        values: '20000x240'
      - series: 'up{job="millrace",instance="b"}'
        values: '1x240'
      - series: 'up{job="millrace",instance="c"}'
        values: '1x240'
      - series: 'up{job="millrace-sql",instance="q"}'
        values: '1x240'
      - series: 'millrace_sql_stalled_seconds{instance="q"}'
        values: '1x240'
      - series: 'millrace_sql_lag_seconds{instance="q",stream="orders"}'
        values: '2x240'
      - series: 'millrace_nodes{instance="a"}'
        values: '3x240'
      - series: 'millrace_nodes_alive{instance="a"}'
        values: '3x240'
      - series: 'millrace_controller_leader{instance="a"}'
        values: '1x240'
      - series: 'millrace_controller_leader{instance="b"}'
        values: '0x240'
      - series: 'millrace_raft_leader{group="group-1",instance="a"}'
        values: '1x240'
      - series: 'millrace_raft_leader{group="group-1",instance="b"}'
        values: '0x240'
      - series: 'millrace_raft_leader{group="metadata",instance="b"}'
        values: '0x240'
      - series: 'millrace_raft_applied_index{group="group-1",instance="a"}'
        values: '100+1000x240'
      - series: 'millrace_raft_applied_index{group="group-1",instance="b"}'
        values: '90+1000x240'
      - series: 'millrace_raft_running{group="group-1",instance="a"}'
        values: '1x240'
      - series: 'millrace_disk_free_bytes{instance="a"}'
        values: '600x240'
      - series: 'millrace_disk_size_bytes{instance="a"}'
        values: '1000x240'
      - series: 'process_start_time_seconds{job="millrace",instance="a"}'
        values: '1000x100 2500x140'
      - series: 'millrace_raft_log_flush_seconds{group="group-1",instance="a",quantile="0.99"}'
        values: '0.01x240'
      - series: 'millrace_put_seconds_bucket{stream="s",le="0.01"}'
        values: '0+99x240'
      - series: 'millrace_put_seconds_bucket{stream="s",le="1"}'
        values: '0+100x240'
      - series: 'millrace_put_seconds_bucket{stream="s",le="+Inf"}'
        values: '0+100x240'
      - series: 'millrace_gateway_requests_total{operation="PutRecord",error=""}'
        values: '0+1000x240'
      - series: 'millrace_gateway_requests_total{operation="PutRecord",error="InternalFailureException"}'
        values: '0+1x240'
      - series: 'millrace_shard_throttled_total{stream="s",shard="0",direction="write"}'
        values: '0+1x240'
      - series: 'millrace_subscription_lag_seconds{stream="s",shard="0",consumer="c"}'
        values: '1x240'
      - series: 'millrace_consumer_group_lag_max_seconds{group="g",instance="a"}'
        values: '1x240'
      - series: 'millrace_consumer_group_workers{group="g",instance="a"}'
        values: '2x240'
      - series: 'millrace_consumer_group_retention_used_ratio{group="g",instance="a"}'
        values: '0.0001x240'
      - series: 'millrace_consumer_group_lag_max_seconds{group="nightly",instance="a"}'
        values: '36000+15x240'
      - series: 'millrace_consumer_group_workers{group="nightly",instance="a"}'
        values: '0x240'
      - series: 'millrace_consumer_group_retention_used_ratio{group="nightly",instance="a"}'
        values: '0.4x240'
      - series: 'millrace_consumer_group_retention_used_ratio{group="delivery.archive",instance="a"}'
        values: '0.01x240'
      - series: 'millrace_processes_running{instance="a"}'
        values: '0 0 1 1 0x236'
      - series: 'millrace_shard_in_bytes_total{stream="s",shard="0"}'
        values: '0+15000x240'
      - series: 'millrace_audit_divergent_blocks_total{group="group-1",instance="a"}'
        values: '0x240'
      - series: 'millrace_audit_damaged_blocks_total{group="group-1",instance="a"}'
        values: '0x240'
      - series: 'millrace_audit_undecided_ranges{group="group-1",instance="a"}'
        values: '0x240'
      - series: 'millrace_audit_pass_age_seconds{group="group-1",instance="a"}'
        values: '86400+15x240'
      - series: 'millrace_audit_period_seconds{instance="a"}'
        values: '86400x240'
      - series: 'millrace_clock_offset_seconds{instance="a"}'
        values: '-0.4x240'
      - series: 'millrace_clock_followed_seconds{instance="a"}'
        values: '0x240'
      - series: 'millrace_certificate_expires_seconds{file="/tls.crt",instance="a"}'
        values: '2592000-15x240'
      - series: 'millrace_certificate_failed{file="/tls.crt",instance="a"}'
        values: '0x240'
      - series: 'millrace_status_findings{level="note",kind="deleted-streams",instance="a"}'
        values: '1x240'
      - series: 'millrace_status_findings{level="warning",kind="backup",instance="a"}'
        values: '0x240'
      # A server restarts.
      - series: 'millrace_status_findings{level="problem",kind="absent-node",instance="a"}'
        values: '0x60 1x20 0x160'
      - series: 'millrace_early_purges_total{instance="a"}'
        values: '0x240'
    promql_expr_test:
      - expr: millrace:in_bytes:rate1m
        eval_time: 30m
        exp_samples:
          - labels: 'millrace:in_bytes:rate1m{stream="s"}'
            value: 1000
    alert_rule_test:
      - eval_time: 20m
        alertname: MillraceStatusNeedsAttention
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceStatusNeedsAttention
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceBackupOverdue
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceBackupOverdue
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceStreamPurgedEarly
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceStreamPurgedEarly
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceCertificateExpires
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceCertificateExpires
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceCertificateFailed
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceCertificateFailed
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceGroupBehind
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceGroupBehind
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceGroupFailing
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceGroupNeverCommitted
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceGroupLosesRecords
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceDeliveryBehind
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceGroupLosesRecords
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceDeliveryBehind
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceRecordsHeld
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceHoldRejectsWrites
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceMirrorBehind
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceShareGroupDiscardsRecords
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceTransactionOpen
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceLimitNearlyReached
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceClockWrong
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceClockWrong
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceClockFollowed
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceClockFollowed
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceServerDown
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceServerDown
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceNodeSilent
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceNodeSilent
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceNoControllerLeader
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceNoControllerLeader
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceGroupWithoutLeader
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceGroupWithoutLeader
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceReplicaBehind
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceReplicaBehind
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceReplicaNotRunning
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceReplicaNotRunning
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceDiskFilling
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceDiskFilling
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceDiskAlmostFull
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceDiskAlmostFull
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceTierUnavailable
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceTierUploadsBehind
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceTierObjectsCorrupt
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceTierNotConfigured
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceCompactionStalled
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceRetentionStalled
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceCompactedTopicGrows
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceHeapNearlyFull
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceHeapNearlyFull
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceServerRestarts
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceServerRestarts
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceSlowDisk
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceSlowDisk
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceSlowPuts
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceSlowPuts
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceGatewayErrors
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceGatewayErrors
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceThrottled
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceThrottled
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceUnderPressure
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceUnderPressure
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceConsumerBehind
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceConsumerBehind
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceProcessStuck
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceProcessStuck
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceReplicasDiverged
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceReplicasDiverged
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceAuditUndecided
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceAuditUndecided
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceDeliveryStalled
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceDeliveryStalled
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceDeliveryFailsRecords
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceDeliveryFailsRecords
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceQueryDown
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceQueryStalled
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceQueryBehind
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceDataKeyUnavailable
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceQueueBehind
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceQueueHasDeadLetters
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceQueueStalled
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceWorkerStalled
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceFunctionStalled
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceRecordsLost
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceRecordsLost
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceBlocksDamaged
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceBlocksDamaged
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceDiskReadErrors
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceStoreInvariantViolated
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceAuditNotCompleting
        exp_alerts: []
      - eval_time: 60m
        alertname: MillraceAuditNotCompleting
        exp_alerts: []
  - name: MillraceServerDown
    interval: 15s
    input_series:
      - series: 'up{job="millrace",instance="a"}'
        values: '1 1 0x20'
    alert_rule_test:
      - eval_time: 30s
        alertname: MillraceServerDown
        exp_alerts: []
      - eval_time: 2m
        alertname: MillraceServerDown
        exp_alerts:
          - exp_labels: {severity: page, instance: a, job: millrace}
            exp_annotations:
              summary: "a does not respond"
              runbook: docs/operate/alerts.md#millraceserverdown
  - name: MillraceNodeSilent
    interval: 15s
    input_series:
      - series: 'millrace_nodes{instance="a"}'
        values: '3x20'
      - series: 'millrace_nodes_alive{instance="a"}'
        values: '3 2x20'
    alert_rule_test:
      - eval_time: 30s
        alertname: MillraceNodeSilent
        exp_alerts: []
      - eval_time: 2m
        alertname: MillraceNodeSilent
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: "1 nodes send no heartbeats to the controllers"
              runbook: docs/operate/alerts.md#millracenodesilent
  - name: MillraceNodeSilent is silent about a node that was stopped in order
    interval: 15s
    input_series:
      - series: 'millrace_nodes{instance="a"}'
        values: '3x20'
      - series: 'millrace_nodes_alive{instance="a"}'
        values: '3 2x20'
      - series: 'millrace_nodes_stopped{instance="a"}'
        values: '0 1x20'
    alert_rule_test:
      - eval_time: 2m
        alertname: MillraceNodeSilent
        exp_alerts: []
  - name: MillraceNoControllerLeader
    interval: 15s
    input_series:
      - series: 'millrace_controller_leader{instance="a"}'
        values: '1 0x20'
    alert_rule_test:
      - eval_time: 30s
        alertname: MillraceNoControllerLeader
        exp_alerts: []
      - eval_time: 2m
        alertname: MillraceNoControllerLeader
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: "the controllers have no leader, so streams cannot be changed"
              runbook: docs/operate/alerts.md#millracenocontrollerleader
  - name: MillraceGroupWithoutLeader
    interval: 15s
    input_series:
      - series: 'millrace_raft_leader{group="group-1",instance="a"}'
        values: '1 0x20'
      - series: 'millrace_raft_leader{group="group-1",instance="b"}'
        values: '0x20'
    alert_rule_test:
      - eval_time: 15s
        alertname: MillraceGroupWithoutLeader
        exp_alerts: []
      - eval_time: 1m
        alertname: MillraceGroupWithoutLeader
        exp_alerts:
          - exp_labels: {severity: page, group: group-1}
            exp_annotations:
              summary: "group-1 has no leader, so its shards accept no records"
              runbook: docs/operate/alerts.md#millracegroupwithoutleader
  - name: MillraceReplicaBehind
    interval: 15s
    input_series:
      - series: 'millrace_raft_applied_index{group="group-1",instance="a"}'
        values: '10000x60'
      - series: 'millrace_raft_applied_index{group="group-1",instance="b"}'
        values: '2000x60'
    alert_rule_test:
      - eval_time: 2m
        alertname: MillraceReplicaBehind
        exp_alerts: []
      - eval_time: 6m
        alertname: MillraceReplicaBehind
        exp_alerts:
          - exp_labels: {severity: ticket, group: group-1, instance: b}
            exp_annotations:
              summary: "b is 8000 log entries behind in group-1"
              runbook: docs/operate/alerts.md#millracereplicabehind
  - name: MillraceReplicaNotRunning
    interval: 15s
    input_series:
      - series: 'millrace_raft_running{group="group-1",instance="a"}'
        values: '0x60'
    alert_rule_test:
      - eval_time: 2m
        alertname: MillraceReplicaNotRunning
        exp_alerts: []
      - eval_time: 6m
        alertname: MillraceReplicaNotRunning
        exp_alerts:
          - exp_labels: {severity: ticket, group: group-1, instance: a}
            exp_annotations:
              summary: "a does not run its replica of group-1"
              runbook: docs/operate/alerts.md#millracereplicanotrunning
  - name: MillraceDiskFilling
    interval: 15s
    input_series:
      - series: 'millrace_disk_free_bytes{instance="a"}'
        values: '200x80'
      - series: 'millrace_disk_size_bytes{instance="a"}'
        values: '1000x80'
    alert_rule_test:
      - eval_time: 5m
        alertname: MillraceDiskFilling
        exp_alerts: []
      - eval_time: 12m
        alertname: MillraceDiskFilling
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: "the disk of a is 80% full"
              runbook: docs/operate/alerts.md#millracediskfilling
  - name: MillraceDiskAlmostFull
    interval: 15s
    input_series:
      - series: 'millrace_disk_free_bytes{instance="a"}'
        values: '100x20'
      - series: 'millrace_disk_size_bytes{instance="a"}'
        values: '1000x20'
    alert_rule_test:
      - eval_time: 15s
        alertname: MillraceDiskAlmostFull
        exp_alerts: []
      - eval_time: 2m
        alertname: MillraceDiskAlmostFull
        exp_alerts:
          - exp_labels: {severity: page, instance: a}
            exp_annotations:
              summary: "the disk of a is 90% full"
              runbook: docs/operate/alerts.md#millracediskalmostfull
  - name: MillraceCompactedTopicGrows
    interval: 1m
    input_series:
      - series: 'millrace_compacted_topic_records{stream="growing",instance="a"}'
        values: '11000000+10000x100'
      - series: 'millrace_compacted_topic_records{stream="quiet",instance="a"}'
        values: '20000000x100'
      - series: 'millrace_compacted_topic_records{stream="small",instance="a"}'
        values: '0+10000x100'
    alert_rule_test:
      - eval_time: 100m
        alertname: MillraceCompactedTopicGrows
        exp_alerts:
          - exp_labels: {severity: ticket, stream: growing}
            exp_annotations:
              summary: "the compacted topic growing keeps 12M records until you run: millrace stream start-cleaning growing"
              runbook: docs/operate/alerts.md#millracecompactedtopicgrows
  - name: MillraceTierUnavailable
    interval: 1m
    input_series:
      - series: 'millrace_tier_available{instance="a"}'
        values: '0x30'
      - series: 'millrace_tier_available{instance="b"}'
        values: '1x30'
    alert_rule_test:
      - eval_time: 20m
        alertname: MillraceTierUnavailable
        exp_alerts:
          - exp_labels: {severity: page, instance: a}
            exp_annotations:
              summary: "a cannot use the tier"
              runbook: docs/operate/alerts.md#millracetierunavailable
  - name: MillraceTierUploadsBehind
    interval: 1m
    input_series:
      - series: 'millrace_tier_upload_delay_seconds{instance="a"}'
        values: '7200x30'
      - series: 'millrace_tier_upload_delay_seconds{instance="b"}'
        values: '0x30'
    alert_rule_test:
      - eval_time: 20m
        alertname: MillraceTierUploadsBehind
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: "uploads of a to the tier are more than an hour behind"
              runbook: docs/operate/alerts.md#millracetieruploadsbehind
  - name: MillraceTierObjectsCorrupt
    interval: 1m
    input_series:
      - series: 'millrace_tier_corrupt_objects{instance="a"}'
        values: '1x30'
      - series: 'millrace_tier_corrupt_objects{instance="b"}'
        values: '0x30'
    alert_rule_test:
      - eval_time: 20m
        alertname: MillraceTierObjectsCorrupt
        exp_alerts:
          - exp_labels: {severity: page, instance: a}
            exp_annotations:
              summary: "a has found missing or corrupt objects in the tier"
              runbook: docs/operate/alerts.md#millracetierobjectscorrupt
  - name: MillraceTierNotConfigured
    interval: 1m
    input_series:
      - series: 'millrace_tier_unreachable_shards{instance="a"}'
        values: '3x30'
      - series: 'millrace_tier_unreachable_shards{instance="b"}'
        values: '0x30'
    alert_rule_test:
      - eval_time: 20m
        alertname: MillraceTierNotConfigured
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: "a leads shards with tiered records, but has no tier.place"
              runbook: docs/operate/alerts.md#millracetiernotconfigured
  - name: MillraceCompactionStalled
    interval: 1m
    input_series:
      - series: 'millrace_cleaner_stalled_partitions{stream="prices",instance="a"}'
        values: '2x30'
      - series: 'millrace_cleaner_stalled_partitions{stream="recovered",instance="a"}'
        values: '1x5 stale'
    alert_rule_test:
      - eval_time: 20m
        alertname: MillraceCompactionStalled
        exp_alerts:
          - exp_labels: {severity: ticket, stream: prices}
            exp_annotations:
              summary: "the cleaner keeps failing on 2 partitions of prices"
              runbook: docs/operate/alerts.md#millracecompactionstalled
  - name: MillraceRetentionStalled
    interval: 1m
    input_series:
      - series: 'millrace_job_stalls{kind="retention",instance="a"}'
        values: '1x30'
      - series: 'millrace_job_stalls{kind="cleaner",instance="b"}'
        values: '1x30'
    alert_rule_test:
      - eval_time: 20m
        alertname: MillraceRetentionStalled
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: "a keeps failing to delete expired records"
              runbook: docs/operate/alerts.md#millraceretentionstalled
  - name: MillraceHeapNearlyFull
    interval: 15s
    input_series:
      - series: 'millrace_heap_retained_ratio{instance="a"}'
        values: '0.85x40'
    alert_rule_test:
      - eval_time: 4m
        alertname: MillraceHeapNearlyFull
        exp_alerts: []
      - eval_time: 6m
        alertname: MillraceHeapNearlyFull
        exp_alerts:
          - exp_labels: {severity: page, instance: a}
            exp_annotations:
              summary: "the heap of a stays 85% full after garbage collection"
              runbook: docs/operate/alerts.md#millraceheapnearlyfull
  - name: MillraceServerRestarts
    interval: 15s
    input_series:
      - series: 'process_start_time_seconds{job="millrace",instance="a"}'
        values: '1000x8 1130x8 1260x8 1390x40'
    alert_rule_test:
      - eval_time: 5m
        alertname: MillraceServerRestarts
        exp_alerts: []
      - eval_time: 8m
        alertname: MillraceServerRestarts
        exp_alerts:
          - exp_labels: {severity: page, job: millrace, instance: a}
            exp_annotations:
              summary: "a was started 3 times within half an hour"
              runbook: docs/operate/alerts.md#millraceserverrestarts
  - name: MillraceSlowDisk
    interval: 15s
    input_series:
      - series: 'millrace_raft_log_flush_seconds{group="group-1",instance="a",quantile="0.99"}'
        values: '0.5x80'
    alert_rule_test:
      - eval_time: 5m
        alertname: MillraceSlowDisk
        exp_alerts: []
      - eval_time: 12m
        alertname: MillraceSlowDisk
        exp_alerts:
          - exp_labels: {severity: ticket, group: group-1, instance: a, quantile: "0.99"}
            exp_annotations:
              summary: "flushing the log of group-1 takes 0.5 s on a"
              runbook: docs/operate/alerts.md#millraceslowdisk
  - name: MillraceSlowPuts
    interval: 15s
    input_series:
      - series: 'millrace_put_seconds_bucket{stream="s",le="0.5"}'
        values: '0x80'
      - series: 'millrace_put_seconds_bucket{stream="s",le="1"}'
        values: '0+100x80'
      - series: 'millrace_put_seconds_bucket{stream="s",le="+Inf"}'
        values: '0+100x80'
    alert_rule_test:
      - eval_time: 5m
        alertname: MillraceSlowPuts
        exp_alerts: []
      - eval_time: 14m
        alertname: MillraceSlowPuts
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: "1% of the puts take more than 0.995 s"
              runbook: docs/operate/alerts.md#millraceslowputs
  - name: MillraceGatewayErrors
    interval: 15s
    input_series:
      - series: 'millrace_gateway_requests_total{operation="PutRecord",error=""}'
        values: '0+300x60'
      - series: 'millrace_gateway_requests_total{operation="PutRecord",error="InternalFailureException"}'
        values: '0+50x60'
      - series: 'millrace_gateway_requests_total{operation="PutRecord",error="InternalFailure"}'
        values: '0+30x60'
      - series: 'millrace_gateway_requests_total{operation="PutRecord",error="ServiceUnavailable"}'
        values: '0+20x60'
    alert_rule_test:
      - eval_time: 1m
        alertname: MillraceGatewayErrors
        exp_alerts: []
      - eval_time: 10m
        alertname: MillraceGatewayErrors
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: "25% of the Kinesis calls fail with a server error"
              runbook: docs/operate/alerts.md#millracegatewayerrors
  - name: MillraceUnderPressure
    interval: 15s
    input_series:
      - series: 'millrace_pressure_total{instance="a",resource="transfer-memory"}'
        values: '0+1x100'
      - series: 'millrace_pressure_total{instance="b",resource="transfer-memory"}'
        values: '0+500x8 4000x92'
    alert_rule_test:
      - eval_time: 5m
        alertname: MillraceUnderPressure
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceUnderPressure
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a, resource: transfer-memory}
            exp_annotations:
              summary: "the clients of a keep filling its resource transfer-memory; run: millrace cluster status"
              runbook: docs/operate/alerts.md#millraceunderpressure
  - name: MillraceThrottled
    interval: 15s
    input_series:
      - series: 'millrace_shard_throttled_total{stream="s",shard="0",direction="write"}'
        values: '0+30x100'
    alert_rule_test:
      - eval_time: 10m
        alertname: MillraceThrottled
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceThrottled
        exp_alerts:
          - exp_labels: {severity: ticket, stream: s, direction: write}
            exp_annotations:
              summary: "s rejects 2 write calls per second"
              runbook: docs/operate/alerts.md#millracethrottled
  - name: MillraceConsumerBehind
    interval: 15s
    input_series:
      - series: 'millrace_subscription_lag_seconds{stream="s",shard="0",consumer="c"}'
        values: '600x80'
    alert_rule_test:
      - eval_time: 5m
        alertname: MillraceConsumerBehind
        exp_alerts: []
      - eval_time: 12m
        alertname: MillraceConsumerBehind
        exp_alerts:
          - exp_labels: {severity: ticket, stream: s, consumer: c}
            exp_annotations:
              summary: "c is 600 s behind in s"
              runbook: docs/operate/alerts.md#millraceconsumerbehind
  - name: MillraceGroupBehind
    interval: 15s
    input_series:
      - series: 'millrace_consumer_group_lag_max_seconds{group="g",instance="a"}'
        values: '600x80'
      # The workers of g keep crashing. The nightly group has caught up and stopped.
      - series: 'millrace_consumer_group_workers{group="g",instance="a"}'
        values: '2 0x20 2 0x20 2 0x40'
      - series: 'millrace_consumer_group_lag_max_seconds{group="nightly",instance="a"}'
        values: '0+15x80'
      - series: 'millrace_consumer_group_workers{group="nightly",instance="a"}'
        values: '1 0x80'
    alert_rule_test:
      - eval_time: 5m
        alertname: MillraceGroupBehind
        exp_alerts: []
      - eval_time: 18m
        alertname: MillraceGroupBehind
        exp_alerts:
          - exp_labels: {severity: ticket, group: g}
            exp_annotations:
              summary: "consumer group g is 10m 0s behind"
              runbook: docs/operate/alerts.md#millracegroupbehind
  - name: MillraceGroupFailing
    interval: 15s
    input_series:
      - series: 'millrace_consumer_group_leases_failing{group="g",instance="a"}'
        values: '2x10 0 2x30'
      - series: 'millrace_consumer_group_leases_failing{group="recovered",instance="a"}'
        values: '1x8 0x32'
      - series: 'millrace_consumer_group_leases_failing{group="delivery.archive",instance="a"}'
        values: '1x40'
    alert_rule_test:
      - eval_time: 4m
        alertname: MillraceGroupFailing
        exp_alerts: []
      - eval_time: 6m
        alertname: MillraceGroupFailing
        exp_alerts:
          - exp_labels: {severity: page, group: g}
            exp_annotations:
              summary: "consumer group g cannot process 2 of its shards"
              runbook: docs/operate/alerts.md#millracegroupfailing
  - name: MillraceGroupNeverCommitted
    interval: 15s
    input_series:
      - series: 'millrace_consumer_group_uncommitted_topics{group="g",instance="a"}'
        values: '1x40'
    alert_rule_test:
      - eval_time: 4m
        alertname: MillraceGroupNeverCommitted
        exp_alerts: []
      - eval_time: 6m
        alertname: MillraceGroupNeverCommitted
        exp_alerts:
          - exp_labels: {severity: ticket, group: g}
            exp_annotations:
              summary: "Kafka group g has committed no offset in 1 of its topics"
              runbook: docs/operate/alerts.md#millracegroupnevercommitted
  - name: MillraceShareGroupDiscardsRecords
    interval: 1m
    input_series:
      - series: 'millrace_consumer_group_exhausted_records{group="g",instance="a"}'
        values: '0x4 3x30'
      - series: 'millrace_consumer_group_expired_offsets{group="g",instance="a"}'
        values: '0x35'
    alert_rule_test:
      - eval_time: 4m
        alertname: MillraceShareGroupDiscardsRecords
        exp_alerts: []
      - eval_time: 8m
        alertname: MillraceShareGroupDiscardsRecords
        exp_alerts:
          - exp_labels: {severity: ticket, group: g}
            exp_annotations:
              summary: "Share group g has given up 3 records in 15 minutes"
              runbook: docs/operate/alerts.md#millracesharegroupdiscardsrecords
      - eval_time: 25m
        alertname: MillraceShareGroupDiscardsRecords
        exp_alerts: []
  - name: MillraceGroupLosesRecords
    interval: 15s
    input_series:
      - series: 'millrace_consumer_group_retention_used_ratio{group="g",instance="a"}'
        values: '0.7x20 0.8x60'
      - series: 'millrace_consumer_group_abandoned{group="g",instance="a"}'
        values: '0x80'
      - series: 'millrace_consumer_group_retention_used_ratio{group="function.held",instance="a"}'
        values: '2x80'
      - series: 'millrace_consumer_group_holding{group="function.held",instance="a"}'
        values: '1x80'
      - series: 'millrace_consumer_group_retention_used_ratio{group="test-4711",instance="a"}'
        values: '1x80'
      - series: 'millrace_consumer_group_abandoned{group="test-4711",instance="a"}'
        values: '1x80'
      - series: 'millrace_consumer_group_workers{group="g",instance="a"}'
        values: '0x80'
    alert_rule_test:
      - eval_time: 8m
        alertname: MillraceGroupLosesRecords
        exp_alerts: []
      - eval_time: 12m
        alertname: MillraceGroupLosesRecords
        exp_alerts:
          - exp_labels: {severity: page, group: g}
            exp_annotations:
              summary: "records expire before consumer group g has read them: 80% of the retention period has passed"
              runbook: docs/operate/alerts.md#millracegrouplosesrecords
  - name: MillraceDeliveryBehind
    interval: 15s
    input_series:
      - series: 'millrace_consumer_group_retention_used_ratio{group="delivery.archive",instance="a"}'
        values: '0.4x20 0.6x60'
      - series: 'millrace_consumer_group_retention_used_ratio{group="delivery",instance="a"}'
        values: '0.6x80'
    alert_rule_test:
      - eval_time: 8m
        alertname: MillraceDeliveryBehind
        exp_alerts: []
      - eval_time: 12m
        alertname: MillraceDeliveryBehind
        exp_alerts:
          - exp_labels: {severity: ticket, group: delivery.archive}
            exp_annotations:
              summary: "delivery.archive has not delivered records that have used 60% of their retention"
              runbook: docs/operate/alerts.md#millracedeliverybehind
  - name: MillraceRecordsHeld
    interval: 15s
    input_series:
      - series: 'millrace_held_records{stream="orders",holder="delivery.archive",instance="a"}'
        values: '61x80'
    alert_rule_test:
      - eval_time: 14m
        alertname: MillraceRecordsHeld
        exp_alerts: []
      - eval_time: 16m
        alertname: MillraceRecordsHeld
        exp_alerts:
          - exp_labels: {severity: ticket, stream: orders, holder: delivery.archive}
            exp_annotations:
              summary: "stream orders keeps expired records for delivery.archive"
              runbook: docs/operate/alerts.md#millracerecordsheld
  - name: MillraceHoldRejectsWrites
    interval: 15s
    input_series:
      - series: 'millrace_status_findings{level="problem",kind="rejected-writes",instance="a"}'
        values: '0x20 1x20'
    alert_rule_test:
      - eval_time: 4m
        alertname: MillraceHoldRejectsWrites
        exp_alerts: []
      - eval_time: 7m
        alertname: MillraceHoldRejectsWrites
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: "a stream rejects writes, because its held records fill a disk; run: millrace cluster status"
              runbook: docs/operate/alerts.md#millraceholdrejectswrites
  - name: MillraceProcessStuck
    interval: 15s
    input_series:
      - series: 'millrace_processes_running{instance="a"}'
        values: '0x20 2x240'
      - series: 'millrace_controller_leader{instance="a"}'
        values: '1x260'
    alert_rule_test:
      - eval_time: 30m
        alertname: MillraceProcessStuck
        exp_alerts: []
      - eval_time: 50m
        alertname: MillraceProcessStuck
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: "2 changes have been under way for more than half an hour"
              runbook: docs/operate/alerts.md#millraceprocessstuck
  - name: MillraceReplicasDiverged
    interval: 15s
    input_series:
      - series: 'millrace_audit_divergent_blocks_total{group="group-1",instance="a"}'
        values: '0x40 2x400'
    alert_rule_test:
      - eval_time: 9m
        alertname: MillraceReplicasDiverged
        exp_alerts: []
      - eval_time: 15m
        alertname: MillraceReplicasDiverged
        exp_alerts:
          - exp_labels: {severity: page, group: group-1}
            exp_annotations:
              summary: "group-1: replicas held different blocks"
              runbook: docs/operate/alerts.md#millracereplicasdiverged
      - eval_time: 90m
        alertname: MillraceReplicasDiverged
        exp_alerts: []
  - name: MillraceAuditUndecided
    interval: 15s
    input_series:
      - series: 'millrace_audit_undecided_ranges{group="group-1",instance="a"}'
        values: '0x10 2x40 0x40'
    alert_rule_test:
      - eval_time: 2m
        alertname: MillraceAuditUndecided
        exp_alerts: []
      - eval_time: 5m
        alertname: MillraceAuditUndecided
        exp_alerts:
          - exp_labels: {severity: page, group: group-1}
            exp_annotations:
              summary: "group-1: replicas differ in 2 ranges, and no majority agrees"
              runbook: docs/operate/alerts.md#millraceauditundecided
      - eval_time: 15m
        alertname: MillraceAuditUndecided
        exp_alerts: []
  - name: MillraceDataKeyUnavailable
    interval: 15s
    input_series:
      - series: 'millrace_streams_without_data_key{instance="a"}'
        values: '2x20'
    alert_rule_test:
      - eval_time: 1m
        alertname: MillraceDataKeyUnavailable
        exp_alerts: []
      - eval_time: 3m
        alertname: MillraceDataKeyUnavailable
        exp_alerts:
          - exp_labels: {severity: page, instance: a}
            exp_annotations:
              summary: "a lacks the data keys of 2 encrypted streams"
              runbook: docs/operate/alerts.md#millracedatakeyunavailable
  - name: MillraceQueueBehind
    interval: 15s
    input_series:
      - series: 'millrace_queue_oldest_message_age_seconds{queue="mail",instance="a"}'
        values: '0+15x200'
      - series: 'millrace_queue_retention_seconds{queue="mail",instance="a"}'
        values: '3600x200'
    alert_rule_test:
      - eval_time: 30m
        alertname: MillraceQueueBehind
        exp_alerts: []
      - eval_time: 45m
        alertname: MillraceQueueBehind
        exp_alerts:
          - exp_labels: {severity: ticket, queue: mail}
            exp_annotations:
              summary: "the oldest message of queue mail has used 75% of its retention period"
              runbook: docs/operate/alerts.md#millracequeuebehind
  - name: MillraceQueueHasDeadLetters
    interval: 15s
    input_series:
      - series: 'millrace_queue_messages{queue="mail",state="dead_letter",instance="a"}'
        values: '3x80'
      - series: 'millrace_queue_messages{queue="jobs",state="available",instance="a"}'
        values: '7x80'
    alert_rule_test:
      - eval_time: 8m
        alertname: MillraceQueueHasDeadLetters
        exp_alerts: []
      - eval_time: 12m
        alertname: MillraceQueueHasDeadLetters
        exp_alerts:
          - exp_labels: {severity: ticket, queue: mail}
            exp_annotations:
              summary: "queue mail has 3 dead letters"
              runbook: docs/operate/alerts.md#millracequeuehasdeadletters
  - name: MillraceQueueStalled
    interval: 15s
    input_series:
      - series: 'millrace_queue_stalled{queue="mail",instance="a"}'
        values: '1x80'
    alert_rule_test:
      - eval_time: 8m
        alertname: MillraceQueueStalled
        exp_alerts: []
      - eval_time: 12m
        alertname: MillraceQueueStalled
        exp_alerts:
          - exp_labels: {severity: ticket, queue: mail}
            exp_annotations:
              summary: "queue mail cannot read or move its messages"
              runbook: docs/operate/alerts.md#millracequeuestalled
  - name: MillraceFunctionStalled
    interval: 15s
    input_series:
      - series: 'millrace_function_stalled_seconds{function="billing",instance="a"}'
        values: '0+15x80'
    alert_rule_test:
      - eval_time: 8m
        alertname: MillraceFunctionStalled
        exp_alerts: []
      - eval_time: 12m
        alertname: MillraceFunctionStalled
        exp_alerts:
          - exp_labels: {severity: ticket, function: billing}
            exp_annotations:
              summary: "function billing has been stalled for 12m 0s"
              runbook: docs/operate/alerts.md#millracefunctionstalled
  - name: MillraceWorkerStalled
    interval: 15s
    input_series:
      - series: 'millrace_consumer_group_stalled_seconds{group="function.billing",instance="a"}'
        values: '0+15x80'
    alert_rule_test:
      - eval_time: 8m
        alertname: MillraceWorkerStalled
        exp_alerts: []
      - eval_time: 12m
        alertname: MillraceWorkerStalled
        exp_alerts:
          - exp_labels: {severity: ticket, group: function.billing}
            exp_annotations:
              summary: "function.billing has made no progress for 12m 0s, and no server reports why"
              runbook: docs/operate/alerts.md#millraceworkerstalled
  - name: MillraceDeliveryStalled
    interval: 15s
    input_series:
      - series: 'millrace_delivery_stalled_seconds{delivery="archive",stream="orders",cause="destination",instance="a"}'
        values: '0+15x80'
    alert_rule_test:
      - eval_time: 8m
        alertname: MillraceDeliveryStalled
        exp_alerts: []
      - eval_time: 12m
        alertname: MillraceDeliveryStalled
        exp_alerts:
          - exp_labels: {severity: ticket, delivery: archive, cause: destination}
            exp_annotations:
              summary: "delivery archive has made no progress for 12m 0s (destination)"
              runbook: docs/operate/alerts.md#millracedeliverystalled
  - name: MillraceDeliveryFailsRecords
    interval: 1m
    input_series:
      - series: 'millrace_delivery_failed_records_total{delivery="archive",stream="orders",instance="a"}'
        values: '0x20 3x60'
      - series: 'millrace_delivery_failed_records_total{delivery="new",stream="orders",instance="a"}'
        values: '_x20 7x60'
    alert_rule_test:
      - eval_time: 19m
        alertname: MillraceDeliveryFailsRecords
        exp_alerts: []
      - eval_time: 24m
        alertname: MillraceDeliveryFailsRecords
        exp_alerts:
          - exp_labels: {severity: ticket, delivery: archive}
            exp_annotations:
              summary: "delivery archive has written records to its error output in the last 15 minutes"
              runbook: docs/operate/alerts.md#millracedeliveryfailsrecords
          - exp_labels: {severity: ticket, delivery: new}
            exp_annotations:
              summary: "delivery new has written records to its error output in the last 15 minutes"
              runbook: docs/operate/alerts.md#millracedeliveryfailsrecords
      - eval_time: 45m
        alertname: MillraceDeliveryFailsRecords
        exp_alerts: []
  - name: MillraceQueryDown
    interval: 15s
    input_series:
      - series: 'up{job="millrace-sql",instance="q"}'
        values: '0x80'
    alert_rule_test:
      - eval_time: 4m
        alertname: MillraceQueryDown
        exp_alerts: []
      - eval_time: 6m
        alertname: MillraceQueryDown
        exp_alerts:
          - exp_labels: {severity: ticket, job: millrace-sql, instance: q}
            exp_annotations:
              summary: "SQL query q does not respond"
              runbook: docs/operate/alerts.md#millracequerydown
  - name: MillraceQueryStalled
    interval: 15s
    input_series:
      - series: 'millrace_sql_stalled_seconds{instance="q"}'
        values: '0+15x80'
    alert_rule_test:
      - eval_time: 5m
        alertname: MillraceQueryStalled
        exp_alerts: []
      - eval_time: 8m
        alertname: MillraceQueryStalled
        exp_alerts:
          - exp_labels: {severity: ticket, instance: q}
            exp_annotations:
              summary: "SQL query q has made no progress for 8m 0s"
              runbook: docs/operate/alerts.md#millracequerystalled
  - name: MillraceQueryBehind
    interval: 15s
    input_series:
      - series: 'millrace_sql_lag_seconds{instance="q",stream="orders"}'
        values: '600x80'
    alert_rule_test:
      - eval_time: 9m
        alertname: MillraceQueryBehind
        exp_alerts: []
      - eval_time: 12m
        alertname: MillraceQueryBehind
        exp_alerts:
          - exp_labels: {severity: ticket, instance: q, stream: orders}
            exp_annotations:
              summary: "SQL query q is 10m 0s behind in orders"
              runbook: docs/operate/alerts.md#millracequerybehind
  - name: MillraceRecordsLost
    interval: 15s
    input_series:
      - series: 'millrace_lost_blocks{group="1",instance="a"}'
        values: '0x40 2x400'
    alert_rule_test:
      - eval_time: 9m
        alertname: MillraceRecordsLost
        exp_alerts: []
      - eval_time: 12m
        alertname: MillraceRecordsLost
        exp_alerts:
          - exp_labels: {severity: page, group: "1"}
            exp_annotations:
              summary: "group 1: no replica has an intact copy of 2 blocks"
              runbook: docs/operate/alerts.md#millracerecordslost
  - name: MillraceBlocksDamaged
    interval: 15s
    input_series:
      - series: 'millrace_audit_damaged_blocks_total{group="group-1",instance="a"}'
        values: '0x40 2x400'
    alert_rule_test:
      - eval_time: 9m
        alertname: MillraceBlocksDamaged
        exp_alerts: []
      - eval_time: 15m
        alertname: MillraceBlocksDamaged
        exp_alerts:
          - exp_labels: {severity: ticket, group: group-1}
            exp_annotations:
              summary: "group-1: an audit found blocks that fail their checksums"
              runbook: docs/operate/alerts.md#millraceblocksdamaged
  - name: MillraceDiskReadErrors
    interval: 15s
    input_series:
      - series: 'millrace_store_read_errors_total{group="1",instance="a"}'
        values: '0x40 2x400'
    alert_rule_test:
      - eval_time: 9m
        alertname: MillraceDiskReadErrors
        exp_alerts: []
      - eval_time: 15m
        alertname: MillraceDiskReadErrors
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: "a: its disk has failed reads"
              runbook: docs/operate/alerts.md#millracediskreaderrors
  - name: MillraceStoreInvariantViolated
    interval: 15s
    input_series:
      - series: 'millrace_store_invariant_violations_total{group="1",instance="a"}'
        values: '0x40 2x400'
    alert_rule_test:
      - eval_time: 9m
        alertname: MillraceStoreInvariantViolated
        exp_alerts: []
      - eval_time: 15m
        alertname: MillraceStoreInvariantViolated
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: "a: a store has found a defect"
              runbook: docs/operate/alerts.md#millracestoreinvariantviolated
  - name: MillraceAuditNotCompleting
    interval: 15s
    input_series:
      - series: 'millrace_audit_pass_age_seconds{group="group-1",instance="a"}'
        values: '10700+15x300'
      - series: 'millrace_audit_period_seconds{instance="a"}'
        values: '3600x300'
    alert_rule_test:
      - eval_time: 20m
        alertname: MillraceAuditNotCompleting
        exp_alerts: []
      - eval_time: 50m
        alertname: MillraceAuditNotCompleting
        exp_alerts:
          - exp_labels: {severity: ticket, group: group-1}
            exp_annotations:
              summary: "group-1: its replicas were compared 3h 48m 20s ago"
              runbook: docs/operate/alerts.md#millraceauditnotcompleting
  - name: audits that are switched off
    interval: 15s
    input_series:
      - series: 'millrace_audit_pass_age_seconds{group="group-1",instance="a"}'
        values: '1000000+15x300'
      - series: 'millrace_audit_period_seconds{instance="a"}'
        values: '0x300'
    alert_rule_test:
      - eval_time: 50m
        alertname: MillraceAuditNotCompleting
        exp_alerts: []
  - name: MillraceClockWrong
    interval: 15s
    input_series:
      - series: 'millrace_clock_offset_seconds{instance="a"}'
        values: '0x10 -86400x4 0x40'
      - series: 'millrace_clock_offset_seconds{instance="b"}'
        values: '0x54'
    alert_rule_test:
      - eval_time: 2m
        alertname: MillraceClockWrong
        exp_alerts: []
      - eval_time: 3m
        alertname: MillraceClockWrong
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: "the clock of a is 1d 0h 0m 0s off"
              runbook: docs/operate/alerts.md#millraceclockwrong
      - eval_time: 5m
        alertname: MillraceClockWrong
        exp_alerts: []
  - name: MillraceClockFollowed
    interval: 15s
    input_series:
      - series: 'millrace_clock_followed_seconds{instance="a"}'
        values: '0x10 3600x5760 0x40'
    alert_rule_test:
      - eval_time: 2m
        alertname: MillraceClockFollowed
        exp_alerts: []
      - eval_time: 23h
        alertname: MillraceClockFollowed
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: "the cluster's time followed its servers' clocks by 1h 0m 0s; check the clocks within a day"
              runbook: docs/operate/alerts.md#millraceclockfollowed
      - eval_time: 24h10m
        alertname: MillraceClockFollowed
        exp_alerts: []
  - name: MillraceCertificateExpires
    interval: 1h
    input_series:
      - series: 'millrace_certificate_expires_seconds{file="/tls.crt",instance="a"}'
        values: '1213200-3600x4 7776000x4'
      - series: 'millrace_certificate_expires_seconds{file="/tls.crt",instance="b"}'
        values: '7776000-3600x9'
    alert_rule_test:
      - eval_time: 1h
        alertname: MillraceCertificateExpires
        exp_alerts: []
      - eval_time: 2h
        alertname: MillraceCertificateExpires
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a, file: /tls.crt}
            exp_annotations:
              summary: "/tls.crt of a expires in 13d 23h 0m 0s"
              runbook: docs/operate/alerts.md#millracecertificateexpires
      - eval_time: 6h
        alertname: MillraceCertificateExpires
        exp_alerts: []
  - name: MillraceMirrorBehind
    interval: 1m
    input_series:
      - series: 'millrace_mirror_lag_seconds{mirror="slow",stream="orders",instance="a"}'
        values: '0+60x22'
      - series: 'millrace_mirror_stalled{mirror="stopped",stream="clicks",instance="a"}'
        values: '1x22'
    alert_rule_test:
      - eval_time: 4m
        alertname: MillraceMirrorBehind
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceMirrorBehind
        exp_alerts:
          - exp_labels: {severity: ticket, mirror: slow}
            exp_annotations:
              summary: "mirror slow is stalled, or more than five minutes behind"
              runbook: docs/operate/alerts.md#millracemirrorbehind
          - exp_labels: {severity: ticket, mirror: stopped}
            exp_annotations:
              summary: "mirror stopped is stalled, or more than five minutes behind"
              runbook: docs/operate/alerts.md#millracemirrorbehind
  - name: MillraceTransactionOpen
    interval: 1m
    input_series:
      - series: 'millrace_transaction_oldest_age_seconds{instance="a"}'
        values: '0+60x22'
    alert_rule_test:
      - eval_time: 14m
        alertname: MillraceTransactionOpen
        exp_alerts: []
      - eval_time: 20m
        alertname: MillraceTransactionOpen
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: "a transaction has been unfinished for 20m 0s"
              runbook: docs/operate/alerts.md#millracetransactionopen
  - name: MillraceLimitNearlyReached
    interval: 1m
    input_series:
      - series: 'millrace_limit_used{limit="kafka-groups",instance="a"}'
        values: '100x5 17000x10 100x5'
      - series: 'millrace_limit_max{limit="kafka-groups",instance="a"}'
        values: '20000x22'
    alert_rule_test:
      - eval_time: 8m
        alertname: MillraceLimitNearlyReached
        exp_alerts: []
      - eval_time: 12m
        alertname: MillraceLimitNearlyReached
        exp_alerts:
          - exp_labels: {severity: ticket, limit: kafka-groups}
            exp_annotations:
              summary: "85% of the limit kafka-groups is in use"
              runbook: docs/operate/alerts.md#millracelimitnearlyreached
      - eval_time: 19m
        alertname: MillraceLimitNearlyReached
        exp_alerts: []
  - name: MillraceCertificateFailed
    interval: 1m
    input_series:
      - series: 'millrace_certificate_failed{file="/tls.crt",instance="a"}'
        values: '0x5 1x10 0x5'
      - series: 'millrace_certificate_failed{file="/tls.crt",instance="b"}'
        values: '0x5 1x3 0x12'
    alert_rule_test:
      - eval_time: 8m
        alertname: MillraceCertificateFailed
        exp_alerts: []
      - eval_time: 12m
        alertname: MillraceCertificateFailed
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a, file: /tls.crt}
            exp_annotations:
              summary: "a cannot use what /tls.crt now contains"
              runbook: docs/operate/alerts.md#millracecertificatefailed
      - eval_time: 18m
        alertname: MillraceCertificateFailed
        exp_alerts: []
  - name: MillraceStatusNeedsAttention
    interval: 15s
    input_series:
      # The leading controller changes after ten minutes.
      - series: 'millrace_status_findings{level="problem",kind="node",instance="a"}'
        values: '1x40 stale'
      - series: 'millrace_status_findings{level="problem",kind="node",instance="b"}'
        values: '_x43 1x40 0x40'
      - series: 'millrace_status_findings{level="warning",kind="of-a-later-version",instance="a"}'
        values: '1x80 0x40'
      - series: 'millrace_status_findings{level="warning",kind="backup",instance="a"}'
        values: '1x120'
    alert_rule_test:
      - eval_time: 14m
        alertname: MillraceStatusNeedsAttention
        exp_alerts: []
      - eval_time: 16m
        alertname: MillraceStatusNeedsAttention
        exp_alerts:
          - exp_labels: {severity: ticket, kind: node}
            exp_annotations:
              summary: "the cluster's status has findings of the kind node; run: millrace cluster status"
              runbook: docs/operate/alerts.md#millracestatusneedsattention
          - exp_labels: {severity: ticket, kind: of-a-later-version}
            exp_annotations:
              summary: "the cluster's status has findings of the kind of-a-later-version; run: millrace cluster status"
              runbook: docs/operate/alerts.md#millracestatusneedsattention
      - eval_time: 23m
        alertname: MillraceStatusNeedsAttention
        exp_alerts: []
  - name: MillraceBackupOverdue
    interval: 15s
    input_series:
      # The backup is overdue after five minutes, the leading controller changes after ten, and a backup succeeds after twenty.
      - series: 'millrace_status_findings{level="warning",kind="backup",instance="a"}'
        values: '0x19 1x18 stale'
      - series: 'millrace_status_findings{level="warning",kind="backup",instance="b"}'
        values: '_x42 1x38 0x40'
    alert_rule_test:
      - eval_time: 4m
        alertname: MillraceBackupOverdue
        exp_alerts: []
      - eval_time: 10m
        alertname: MillraceBackupOverdue
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: "no backup has succeeded within backup.max-age"
              runbook: docs/operate/alerts.md#millracebackupoverdue
      - eval_time: 22m
        alertname: MillraceBackupOverdue
        exp_alerts: []
  - name: MillraceStreamPurgedEarly
    interval: 1m
    input_series:
      - series: 'millrace_early_purges_total{instance="a"}'
        values: '0x10 1x1500'
    alert_rule_test:
      - eval_time: 9m
        alertname: MillraceStreamPurgedEarly
        exp_alerts: []
      - eval_time: 23h
        alertname: MillraceStreamPurgedEarly
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: "a deleted stream was purged early to make room, and cannot be undeleted"
              runbook: docs/operate/alerts.md#millracestreampurgedearly
      - eval_time: 25h
        alertname: MillraceStreamPurgedEarly
        exp_alerts: []
