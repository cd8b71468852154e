# Recording and alert rules for Prometheus; each alert has its page in docs/operate/alerts.md. Jobs are named "millrace".
groups:
  - name: millrace-recording
    rules:
      - record: millrace:in_bytes:rate1m
        expr: sum by (stream) (rate(millrace_shard_in_bytes_total[1m]))
      - record: millrace:out_bytes:rate1m
        expr: sum by (stream) (rate(millrace_shard_out_bytes_total[1m]))
      - record: millrace:put_seconds:p99_5m
        expr: histogram_quantile(0.99, sum by (le) (rate(millrace_put_seconds_bucket[5m])))
      - record: millrace:get_seconds:p99_5m
        expr: histogram_quantile(0.99, sum by (le) (rate(millrace_get_seconds_bucket[5m])))
      - record: millrace:gateway_errors:ratio5m
        expr: >-
          sum(rate(millrace_gateway_requests_total{error=~"InternalFailure(Exception)?|ServiceUnavailable"}[5m]))
          / sum(rate(millrace_gateway_requests_total[5m]))
      - record: millrace:disk_used:ratio
        expr: 1 - millrace_disk_free_bytes / millrace_disk_size_bytes
      - record: millrace:replica_behind:entries
        expr: max by (group) (millrace_raft_applied_index) - on (group) group_right () millrace_raft_applied_index

  - name: millrace-alerts
    rules:
      - alert: MillraceServerDown
        expr: up{job="millrace"} == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} does not respond"
          runbook: docs/operate/alerts.md#millraceserverdown
      - alert: MillraceNodeSilent
        # Not those that said that they stop; an earlier version does not count them.
        expr: max(millrace_nodes) - max(millrace_nodes_alive) - (max(millrace_nodes_stopped) or vector(0)) > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} nodes send no heartbeats to the controllers"
          runbook: docs/operate/alerts.md#millracenodesilent
      # Every kind of finding, including future ones, except those that other alerts cover completely.
      # The gauge moves with the leading controller, so the last minute bridges an election.
      - alert: MillraceStatusNeedsAttention
        expr: max by (kind) (max_over_time(millrace_status_findings{level!="note",kind!~"backup|early-purge|heap|held-records|metadata-memory|pressure|rejected-writes"}[1m])) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "the cluster's status has findings of the kind {{ $labels.kind }}; run: millrace cluster status"
          runbook: docs/operate/alerts.md#millracestatusneedsattention
      - alert: MillraceBackupOverdue
        expr: max(max_over_time(millrace_status_findings{kind="backup"}[1m])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "no backup has succeeded within backup.max-age"
          runbook: docs/operate/alerts.md#millracebackupoverdue
      # Unlike the status, the counter remembers a purge after another controller has taken over.
      - alert: MillraceStreamPurgedEarly
        expr: sum(increase(millrace_early_purges_total[1d])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "a deleted stream was purged early to make room, and cannot be undeleted"
          runbook: docs/operate/alerts.md#millracestreampurgedearly
      - alert: MillraceNoControllerLeader
        expr: (sum(millrace_controller_leader) or vector(0)) == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "the controllers have no leader, so streams cannot be changed"
          runbook: docs/operate/alerts.md#millracenocontrollerleader
      - alert: MillraceGroupWithoutLeader
        expr: sum by (group) (millrace_raft_leader{group!="metadata"}) == 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.group }} has no leader, so its shards accept no records"
          runbook: docs/operate/alerts.md#millracegroupwithoutleader
      - alert: MillraceReplicaBehind
        expr: millrace:replica_behind:entries > 5000
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} log entries behind in {{ $labels.group }}"
          runbook: docs/operate/alerts.md#millracereplicabehind
      - alert: MillraceReplicaNotRunning
        expr: millrace_raft_running == 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} does not run its replica of {{ $labels.group }}"
          runbook: docs/operate/alerts.md#millracereplicanotrunning
      - alert: MillraceDiskFilling
        expr: millrace:disk_used:ratio > 0.75
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "the disk of {{ $labels.instance }} is {{ $value | humanizePercentage }} full"
          runbook: docs/operate/alerts.md#millracediskfilling
      - alert: MillraceDiskAlmostFull
        expr: millrace:disk_used:ratio > 0.85
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "the disk of {{ $labels.instance }} is {{ $value | humanizePercentage }} full"
          runbook: docs/operate/alerts.md#millracediskalmostfull
      # A server whose disk fails ends itself, so no metric of it could tell for long.
      - alert: MillraceCompactedTopicGrows
        expr: >-
          sum by (stream) (millrace_compacted_topic_records) > 1e7
          and sum by (stream) (millrace_compacted_topic_records) > sum by (stream) (millrace_compacted_topic_records offset 1h)
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "the compacted topic {{ $labels.stream }} keeps {{ $value | humanize }} records until you run: millrace stream start-cleaning {{ $labels.stream }}"
          runbook: docs/operate/alerts.md#millracecompactedtopicgrows
      - alert: MillraceTierUnavailable
        expr: millrace_tier_available == 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} cannot use the tier"
          runbook: docs/operate/alerts.md#millracetierunavailable
      - alert: MillraceTierUploadsBehind
        expr: millrace_tier_upload_delay_seconds > 3600
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "uploads of {{ $labels.instance }} to the tier are more than an hour behind"
          runbook: docs/operate/alerts.md#millracetieruploadsbehind
      - alert: MillraceTierObjectsCorrupt
        expr: millrace_tier_corrupt_objects > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has found missing or corrupt objects in the tier"
          runbook: docs/operate/alerts.md#millracetierobjectscorrupt
      - alert: MillraceTierNotConfigured
        expr: millrace_tier_unreachable_shards > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} leads shards with tiered records, but has no tier.place"
          runbook: docs/operate/alerts.md#millracetiernotconfigured
      - alert: MillraceCompactionStalled
        expr: sum by (stream) (millrace_cleaner_stalled_partitions) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "the cleaner keeps failing on {{ $value }} partitions of {{ $labels.stream }}"
          runbook: docs/operate/alerts.md#millracecompactionstalled
      - alert: MillraceRetentionStalled
        expr: sum by (instance) (millrace_job_stalls{kind=~"retention|holds"}) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} keeps failing to delete expired records"
          runbook: docs/operate/alerts.md#millraceretentionstalled
      - alert: MillraceServerRestarts
        expr: changes(process_start_time_seconds{job="millrace"}[30m]) > 2
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} was started {{ $value }} times within half an hour"
          runbook: docs/operate/alerts.md#millraceserverrestarts
      - alert: MillraceHeapNearlyFull
        expr: millrace_heap_retained_ratio >= 0.82
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "the heap of {{ $labels.instance }} stays {{ $value | humanizePercentage }} full after garbage collection"
          runbook: docs/operate/alerts.md#millraceheapnearlyfull
      - alert: MillraceSlowDisk
        expr: millrace_raft_log_flush_seconds{quantile="0.99"} > 0.25
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "flushing the log of {{ $labels.group }} takes {{ $value }} s on {{ $labels.instance }}"
          runbook: docs/operate/alerts.md#millraceslowdisk
      - alert: MillraceSlowPuts
        expr: millrace:put_seconds:p99_5m > 0.5
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "1% of the puts take more than {{ $value }} s"
          runbook: docs/operate/alerts.md#millraceslowputs
      - alert: MillraceGatewayErrors
        expr: millrace:gateway_errors:ratio5m > 0.01
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the Kinesis calls fail with a server error"
          runbook: docs/operate/alerts.md#millracegatewayerrors
      - alert: MillraceThrottled
        expr: sum by (stream, direction) (rate(millrace_shard_throttled_total[5m])) > 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.stream }} rejects {{ $value }} {{ $labels.direction }} calls per second"
          runbook: docs/operate/alerts.md#millracethrottled
      - alert: MillraceUnderPressure
        expr: increase(millrace_pressure_total[2m]) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "the clients of {{ $labels.instance }} keep filling its resource {{ $labels.resource }}; run: millrace cluster status"
          runbook: docs/operate/alerts.md#millraceunderpressure
      - alert: MillraceConsumerBehind
        expr: max by (stream, consumer) (millrace_subscription_lag_seconds) > 300
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.consumer }} is {{ $value }} s behind in {{ $labels.stream }}"
          runbook: docs/operate/alerts.md#millraceconsumerbehind
      # A group without workers may be one that runs at night; what it must not do is lose records.
      # Workers that keep crashing are present only now and then, so they count for ten minutes.
      - alert: MillraceGroupBehind
        expr: >-
          max by (group) (millrace_consumer_group_lag_max_seconds) > 300
          and max by (group) (max_over_time(millrace_consumer_group_workers[10m])) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "consumer group {{ $labels.group }} is {{ $value | humanizeDuration }} behind"
          runbook: docs/operate/alerts.md#millracegroupbehind
      # Deliveries and functions have alerts of their own. A shard that moves to another worker is briefly not failing.
      - alert: MillraceGroupFailing
        expr: max by (group) (max_over_time(millrace_consumer_group_leases_failing{group!~"(delivery|function)[.].+"}[1m])) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "consumer group {{ $labels.group }} cannot process {{ $value }} of its shards"
          runbook: docs/operate/alerts.md#millracegroupfailing
      # Kafka's console consumer invents a group and never commits.
      - alert: MillraceGroupNeverCommitted
        expr: max by (group) (millrace_consumer_group_uncommitted_topics{group!~"console-consumer-[0-9]+"}) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Kafka group {{ $labels.group }} has committed no offset in {{ $value }} of its topics"
          runbook: docs/operate/alerts.md#millracegroupnevercommitted
      # The counts move with the leading controller, and a new group has no earlier ones.
      - alert: MillraceShareGroupDiscardsRecords
        expr: >-
          max by (group) (millrace_consumer_group_exhausted_records + millrace_consumer_group_expired_offsets)
          - (max by (group) (max_over_time(millrace_consumer_group_exhausted_records[10m] offset 15m) + max_over_time(millrace_consumer_group_expired_offsets[10m] offset 15m))
          or 0 * max by (group) (millrace_consumer_group_exhausted_records)) > 0
          unless max by (group) (millrace_consumer_group_abandoned) == 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "Share group {{ $labels.group }} has given up {{ $value }} records in 15 minutes"
          runbook: docs/operate/alerts.md#millracesharegroupdiscardsrecords
      # The status names abandoned groups together, which opens one ticket.
      - alert: MillraceGroupLosesRecords
        expr: >-
          max by (group) (millrace_consumer_group_retention_used_ratio) > 0.75
          unless max by (group) (millrace_consumer_group_abandoned) == 1
          unless max by (group) (millrace_consumer_group_holding) == 1
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "records expire before consumer group {{ $labels.group }} has read them: {{ $value | humanizePercentage }} of the retention period has passed"
          runbook: docs/operate/alerts.md#millracegrouplosesrecords
      # Checkpoints of a delivery's group move when objects are written, so this tells what its bucket does not have.
      - alert: MillraceDeliveryStalled
        expr: max by (delivery, cause) (millrace_delivery_stalled_seconds) > 600
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "delivery {{ $labels.delivery }} has made no progress for {{ $value | humanizeDuration }} ({{ $labels.cause }})"
          runbook: docs/operate/alerts.md#millracedeliverystalled
      # The second part covers a counter that appears with its first failures, which increase() would miss.
      - alert: MillraceDeliveryFailsRecords
        expr: >-
          sum by (delivery) (increase(millrace_delivery_failed_records_total[15m])) > 0
          or sum by (delivery) (millrace_delivery_failed_records_total unless millrace_delivery_failed_records_total offset 15m) > 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "delivery {{ $labels.delivery }} has written records to its error output in the last 15 minutes"
          runbook: docs/operate/alerts.md#millracedeliveryfailsrecords
      - alert: MillraceQueueBehind
        expr: max by (queue) (millrace_queue_oldest_message_age_seconds / millrace_queue_retention_seconds) > 0.5
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "the oldest message of queue {{ $labels.queue }} has used {{ $value | humanizePercentage }} of its retention period"
          runbook: docs/operate/alerts.md#millracequeuebehind
      - alert: MillraceQueueHasDeadLetters
        expr: max by (queue) (millrace_queue_messages{state="dead_letter"}) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "queue {{ $labels.queue }} has {{ $value }} dead letters"
          runbook: docs/operate/alerts.md#millracequeuehasdeadletters
      - alert: MillraceQueueStalled
        expr: max by (queue) (millrace_queue_stalled) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "queue {{ $labels.queue }} cannot read or move its messages"
          runbook: docs/operate/alerts.md#millracequeuestalled
      - alert: MillraceFunctionStalled
        expr: max by (function) (millrace_function_stalled_seconds) > 600
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "function {{ $labels.function }} has been stalled for {{ $value | humanizeDuration }}"
          runbook: docs/operate/alerts.md#millracefunctionstalled
      - alert: MillraceWorkerStalled
        expr: max by (group) (millrace_consumer_group_stalled_seconds) > 600
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.group }} has made no progress for {{ $value | humanizeDuration }}, and no server reports why"
          runbook: docs/operate/alerts.md#millraceworkerstalled
      - alert: MillraceDeliveryBehind
        expr: max by (group) (millrace_consumer_group_retention_used_ratio{group=~"delivery[.].+"}) > 0.5
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.group }} has not delivered records that have used {{ $value | humanizePercentage }} of their retention"
          runbook: docs/operate/alerts.md#millracedeliverybehind
      - alert: MillraceRecordsHeld
        expr: sum by (stream, holder) (millrace_held_records) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "stream {{ $labels.stream }} keeps expired records for {{ $labels.holder }}"
          runbook: docs/operate/alerts.md#millracerecordsheld
      - alert: MillraceHoldRejectsWrites
        expr: max(max_over_time(millrace_status_findings{kind="rejected-writes"}[1m])) > 0
        labels: {severity: page}
        annotations:
          summary: "a stream rejects writes, because its held records fill a disk; run: millrace cluster status"
          runbook: docs/operate/alerts.md#millraceholdrejectswrites
      - alert: MillraceQueryDown
        expr: up{job="millrace-sql"} == 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "SQL query {{ $labels.instance }} does not respond"
          runbook: docs/operate/alerts.md#millracequerydown
      - alert: MillraceQueryStalled
        expr: max by (instance) (millrace_sql_stalled_seconds) > 300
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "SQL query {{ $labels.instance }} has made no progress for {{ $value | humanizeDuration }}"
          runbook: docs/operate/alerts.md#millracequerystalled
      - alert: MillraceQueryBehind
        expr: max by (instance, stream) (millrace_sql_lag_seconds) > 300
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "SQL query {{ $labels.instance }} is {{ $value | humanizeDuration }} behind in {{ $labels.stream }}"
          runbook: docs/operate/alerts.md#millracequerybehind
      - alert: MillraceDataKeyUnavailable
        expr: millrace_streams_without_data_key > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} lacks the data keys of {{ $value }} encrypted streams"
          runbook: docs/operate/alerts.md#millracedatakeyunavailable
      - alert: MillraceProcessStuck
        expr: min_over_time(millrace_processes_running[30m]) > 0 and on (instance) millrace_controller_leader == 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} changes have been under way for more than half an hour"
          runbook: docs/operate/alerts.md#millraceprocessstuck
      - alert: MillraceReplicasDiverged
        expr: sum by (group) (increase(millrace_audit_divergent_blocks_total[1h])) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.group }}: replicas held different blocks"
          runbook: docs/operate/alerts.md#millracereplicasdiverged
      - alert: MillraceAuditUndecided
        expr: max by (group) (millrace_audit_undecided_ranges) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.group }}: replicas differ in {{ $value }} ranges, and no majority agrees"
          runbook: docs/operate/alerts.md#millraceauditundecided
      - alert: MillraceBlocksDamaged
        expr: sum by (group) (increase(millrace_audit_damaged_blocks_total[1d])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.group }}: an audit found blocks that fail their checksums"
          runbook: docs/operate/alerts.md#millraceblocksdamaged
      - alert: MillraceDiskReadErrors
        expr: sum by (instance) (increase(millrace_store_read_errors_total[1d])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: its disk has failed reads"
          runbook: docs/operate/alerts.md#millracediskreaderrors
      - alert: MillraceStoreInvariantViolated
        expr: sum by (instance) (increase(millrace_store_invariant_violations_total[1d])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: a store has found a defect"
          runbook: docs/operate/alerts.md#millracestoreinvariantviolated
      - alert: MillraceRecordsLost
        expr: max by (group) (millrace_lost_blocks) > 0
        labels: {severity: page}
        annotations:
          summary: "group {{ $labels.group }}: no replica has an intact copy of {{ $value }} blocks"
          runbook: docs/operate/alerts.md#millracerecordslost
      - alert: MillraceAuditNotCompleting
        expr: max by (group) (millrace_audit_pass_age_seconds) > 3 * scalar(max(millrace_audit_period_seconds) > 0)
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.group }}: its replicas were compared {{ $value | humanizeDuration }} ago"
          runbook: docs/operate/alerts.md#millraceauditnotcompleting
      - alert: MillraceLimitNearlyReached
        expr: max by (limit) (millrace_limit_used / millrace_limit_max) >= 0.8
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the limit {{ $labels.limit }} is in use"
          runbook: docs/operate/alerts.md#millracelimitnearlyreached
      - alert: MillraceTransactionOpen
        expr: max(millrace_transaction_oldest_age_seconds) > 900
        labels: {severity: ticket}
        annotations:
          summary: "a transaction has been unfinished for {{ $value | humanizeDuration }}"
          runbook: docs/operate/alerts.md#millracetransactionopen
      - alert: MillraceMirrorBehind
        expr: max by (mirror) (millrace_mirror_lag_seconds) > 300 or max by (mirror) (millrace_mirror_stalled) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "mirror {{ $labels.mirror }} is stalled, or more than five minutes behind"
          runbook: docs/operate/alerts.md#millracemirrorbehind
      - alert: MillraceClockWrong
        expr: abs(millrace_clock_offset_seconds) > 10
        labels: {severity: ticket}
        annotations:
          summary: "the clock of {{ $labels.instance }} is {{ $value | humanizeDuration }} off"
          runbook: docs/operate/alerts.md#millraceclockwrong
      - alert: MillraceClockFollowed
        expr: max(abs(millrace_clock_followed_seconds)) > 0
        labels: {severity: page}
        annotations:
          summary: "the cluster's time followed its servers' clocks by {{ $value | humanizeDuration }}; check the clocks within a day"
          runbook: docs/operate/alerts.md#millraceclockfollowed
      - alert: MillraceCertificateExpires
        # Lower it for certificates that live for less than a month.
        expr: millrace_certificate_expires_seconds < 14 * 86400
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.file }} of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          runbook: docs/operate/alerts.md#millracecertificateexpires
      - alert: MillraceCertificateFailed
        expr: millrace_certificate_failed == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot use what {{ $labels.file }} now contains"
          runbook: docs/operate/alerts.md#millracecertificatefailed
