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
      - alert: DivvyStoreFillsUp
        expr: etcd_mvcc_db_total_size_in_bytes{job=~"divvy.*"} / etcd_server_quota_backend_bytes > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has used over 80 % of its quota."
          runbook: "Run `divvy store compact --physical`, delete values or raise the quota of servers, see docs/operate/operations.md#store-errors"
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
