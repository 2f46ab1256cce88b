# For scrape jobs whose names begin with "divvy", one for each cluster: see docs/operate/deployment.md.
groups:
  - name: divvy
    rules:
      - alert: DivvyServerDown
        expr: up{job=~"divvy.*"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not respond."
          runbook: "Start it and don't restart another server until then. If its disk is lost, see docs/operate/operations.md#replacing-a-dead-member"
      # Discovery by DNS forgets a pod that has no address, and with it the series above.
      - alert: DivvyTooFewServers
        expr: count by (job) (up{job=~"divvy.*"}) < 3
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} finds only {{ $value }} servers."
          runbook: "Look for a pod that is pending, and don't restart another server until it runs, see docs/operate/operations.md#replacing-a-dead-member"
      # A cluster whose targets have all vanished is missed for an hour.
      - alert: DivvyNoServer
        expr: >-
          (max by (job) (max_over_time(up{job=~"divvy.*"}[1h])) unless max by (job) (up) == 1)
          or on () absent(up{job=~"divvy.*"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No server of {{ or $labels.job \"any cluster\" }} responds, or none is scraped."
          runbook: "Instances serve nothing without servers. If they run, check the scrape job, see docs/operate/deployment.md#alerts"
      - alert: DivvyNoLeader
        expr: etcd_server_has_leader{job=~"divvy.*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} sees no store leader."
          runbook: "Run `divvy store status` and bring a majority of members back, see docs/operate/operations.md#the-majority-is-lost"
      - alert: DivvyLeaderChanges
        expr: increase(etcd_server_leader_changes_seen_total{job=~"divvy.*"}[15m]) > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} sees one election after another."
          runbook: "Look for a slow disk, a CPU limit or lost packets, see docs/operate/troubleshooting.md#the-store"
      - alert: DivvySlowDisk
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~"divvy.*"}[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} waits over 250 ms for its disk."
          runbook: "Give the data directory a disk of its own, see docs/operate/sizing.md#what-it-costs"
      # The limit for values follows the member's memory, and is usually far below the quota. Writes fail at 100 %.
      - alert: DivvyStoreFillsUp
        expr: divvy_store_used_bytes{job=~"divvy.*"} / divvy_store_value_limit_bytes > 0.8
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has used over 80 % of its space for values."
          runbook: "Delete values and run `divvy store compact --physical`, or raise the quota and the memory of every member, see docs/operate/entities.md#the-store-and-the-database"
      - alert: DivvyStoreNearsQuota
        expr: etcd_mvcc_db_total_size_in_bytes{job=~"divvy.*"} / etcd_server_quota_backend_bytes > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has used over 80 % of its quota."
          runbook: "Run `divvy store compact --physical`, delete values or raise the quota of servers, see docs/operate/operations.md#store-errors"
      # Only servers on an external etcd have these metrics. They read them from etcd once a minute.
      - alert: DivvyEtcdIsNotCompacted
        expr: max by (job) (divvy_etcd_uncompacted_bytes / divvy_etcd_quota_bytes) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The etcd of {{ $labels.job }} has grown by {{ $value | humanizePercentage }} of its quota without a compaction."
          runbook: "Start every member of etcd with `--auto-compaction-retention=1h`, see docs/operate/operations.md#compacting-an-external-etcd"
      - alert: DivvyNoController
        expr: max by (job, namespace) (divvy_controller_leads) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No server plans for {{ $labels.namespace }}."
          runbook: "Check /ready on each server, which reports what is missing, see docs/operate/troubleshooting.md#the-store"
      - alert: DivvyShardsUnowned
        expr: min by (job, namespace) (divvy_shards_unowned) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} shards of {{ $labels.namespace }} have no owner."
          runbook: "Run `divvy instances list` and `divvy plan`, see docs/operate/troubleshooting.md#shards"
      - alert: DivvyMovesDoNotEnd
        expr: min by (job, namespace, phase) (divvy_shards{phase=~"yielding|activating"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Shards of {{ $labels.namespace }} stay {{ $labels.phase }}, and their requests wait."
          runbook: "`divvy shards list` names the instance that blocks them, see docs/operate/troubleshooting.md#shards"
      - alert: DivvyHandlersFail
        expr: max by (job, namespace) (max_over_time(divvy_instances_suspended[2m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Instances of {{ $labels.namespace }} cannot load shards."
          runbook: "`divvy instances list` has the last error; undo the last deployment, see docs/operate/troubleshooting.md#shards"
  # Every server has these metrics for its whole cluster.
  - name: divvy-entities
    rules:
      - alert: DivvyWorkIsParked
        expr: max by (job, namespace, class) (divvy_entity_parked_work) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} messages, timers or effects of {{ $labels.class }} in {{ $labels.namespace }} are parked."
          runbook: "Fix the cause that `divvy entities status -n NAMESPACE` names, and run `divvy entities retry-all -n NAMESPACE --yes`, see docs/operate/entities.md#parked-work"
      - alert: DivvyMessagesAreLate
        expr: max by (job, namespace, class) (divvy_entity_messages_age_seconds) > 300
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A message from {{ $labels.class }} in {{ $labels.namespace }} has been undelivered for over 5 minutes."
          runbook: "Run `divvy entities status -n NAMESPACE` and `divvy entities retrying -n NAMESPACE`, see docs/operate/entities.md#late-work"
      - alert: DivvyTimersAreLate
        expr: max by (job, namespace, class) (divvy_entity_timers_age_seconds) > 120
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Timers of {{ $labels.class }} in {{ $labels.namespace }} are over 2 minutes late."
          runbook: "Look for a pause or a slow method with `divvy entities status -n NAMESPACE`, see docs/operate/entities.md#late-work"
      - alert: DivvyEffectsKeepFailing
        expr: max by (job, namespace, class) (divvy_entity_effects_age_seconds) > 300
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Effects of {{ $labels.class }} in {{ $labels.namespace }} have been retried for over 5 minutes."
          runbook: "`divvy entities retrying -n NAMESPACE` shows the errors of the provider, see docs/operate/entities.md#late-work"
      - alert: DivvyProjectionLags
        expr: max by (job, namespace, projection) (divvy_entity_projection_age_seconds) > 300
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The projection {{ $labels.projection }} in {{ $labels.namespace }} is over 5 minutes behind."
          runbook: "Check its target. The instances log why it fails, see docs/operate/entities.md#late-work"
      - alert: DivvySourceIsStopped
        expr: max by (job, namespace, source) (divvy_entity_source_stopped) > 0
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "Partitions of the source {{ $labels.source }} in {{ $labels.namespace }} are not being read."
          runbook: "`divvy entities status -n NAMESPACE` names the problem, see docs/guides/sources.md#when-a-partition-stops"
      - alert: DivvyMethodFails
        expr: >-
          max by (job, namespace, class, method)
          (sum_over_time(divvy_entity_error_rate[2m]) / sum_over_time(divvy_entity_run_rate[2m])) > 0.01
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Over 1 % of the runs of {{ $labels.class }}.{{ $labels.method }} in {{ $labels.namespace }} fail."
          runbook: "`divvy entities exceptions -n NAMESPACE` has an example with its stack trace, see docs/operate/entities.md#failing-methods"
      - alert: DivvyCountsAreIncomplete
        expr: min by (job, namespace) (divvy_entity_counts_incomplete) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Some shards of {{ $labels.namespace }} are not counted, so parked work can go unnoticed."
          runbook: "`divvy entities status -n NAMESPACE` names the reason, see docs/operate/entities.md#how-work-is-counted"
      - alert: DivvyNamespaceIsPaused
        expr: max by (job, namespace) (divvy_namespace_paused) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The timers and messages of {{ $labels.namespace }} are paused."
          runbook: "Run `divvy ns resume NAMESPACE` unless an export or import is running, see docs/operate/entities.md#late-work"
      - alert: DivvyShardFillsUp
        expr: max by (job, namespace) (divvy_values_shard_fill_ratio) > 0.8
        labels: {severity: critical}
        annotations:
          summary: "A shard of {{ $labels.namespace }} has used over 80 % of its space."
          runbook: "Delete values, raise Divvy:Store:MaxBytes, or load values on demand, see docs/operate/entities.md#the-store-and-the-database"
      - alert: DivvyCommitsFail
        expr: max by (job, namespace) (max_over_time(divvy_values_commit_error_rate[1m])) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Writes of {{ $labels.namespace }} keep failing."
          runbook: "Run `divvy doctor`, see docs/operate/entities.md#the-store-and-the-database"
      - alert: DivvyDatabaseFails
        expr: max by (job, namespace) (divvy_database_failing_instances) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} instances of {{ $labels.namespace }} cannot use their database."
          runbook: "`divvy doctor` has the error of each, see docs/operate/entities.md#the-store-and-the-database"
      - alert: DivvyBuildIsRejected
        expr: max by (job, namespace, instance_id, change) (divvy_shapes_rejected) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance_id }} serves no shard of {{ $labels.namespace }}: {{ $labels.change }}."
          runbook: "`divvy safe` has every change with its remedy, see docs/operate/entities.md#a-rejected-build"
      - alert: DivvyKeySpaceRunsOut
        expr: min by (job, namespace) (divvy_entity_key_space_seconds) < 1800
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "At the current rate, {{ $labels.namespace }} rejects new idempotency keys in {{ $value | humanizeDuration }}."
          runbook: "Raise Divvy:Entities:MaxIdempotencyBytes, or lower IdempotencyRetention, see docs/guides/idempotency.md#space-for-keys"
      - alert: DivvyWorkIsQuarantined
        expr: max by (job, namespace, kind, method) (divvy_quarantined) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The {{ $labels.kind }} {{ $labels.method }} has crashed instances of {{ $labels.namespace }}, and is not run for the keys in `divvy quarantine list`."
          runbook: "Fix the cause, and run `divvy quarantine release`, see docs/operate/quarantine.md#what-a-quarantine-does"
