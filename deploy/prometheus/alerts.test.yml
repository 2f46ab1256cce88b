# promtool test rules alerts.test.yml: everything is healthy for 20 minutes, and then everything fails.
rule_files: [alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="divvy",instance="a"}', values: 1x20 0x20}
      - {series: 'up{job="divvy",instance="b"}', values: 1x20 0x20}
      - {series: 'up{job="divvy",instance="c"}', values: 1x20 stale}
      - {series: 'etcd_server_has_leader{job="divvy"}', values: 1x20 0x20}
      - {series: 'etcd_server_leader_changes_seen_total{job="divvy"}', values: 1x20 1+1x20}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="divvy",le="0.128"}', values: 0+10x20 200x20}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="divvy",le="0.512"}', values: 0+10x41}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="divvy",le="+Inf"}', values: 0+10x41}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="divvy"}', values: 70x20 90x20}
      - {series: 'etcd_server_quota_backend_bytes{job="divvy"}', values: 100x41}
      - {series: 'divvy_etcd_uncompacted_bytes{job="divvy"}', values: 10x20 11x20}
      - {series: 'divvy_etcd_quota_bytes{job="divvy"}', values: 100x41}
      - {series: 'divvy_controller_leads{job="divvy",namespace="game"}', values: 1x20 0x20}
      - {series: 'divvy_shards_unowned{job="divvy",namespace="game"}', values: 0x20 3x20}
      - {series: 'divvy_shards{job="divvy",namespace="game",phase="yielding"}', values: 0x20 1x20}
      - {series: 'divvy_shards{job="divvy",namespace="game",phase="stable"}', values: 19x41}
      - {series: 'divvy_instances_suspended{job="divvy",namespace="game"}', values: 0x20 1x20}
      - {series: 'divvy_store_used_bytes{job="divvy"}', values: 7x20 9x20}
      - {series: 'divvy_store_value_limit_bytes{job="divvy"}', values: 10x41}
      - {series: 'divvy_entity_parked_work{job="divvy",namespace="game",class="Order"}', values: 0x20 2x20}
      - {series: 'divvy_entity_messages_age_seconds{job="divvy",namespace="game",class="Order"}', values: 30x20 600x20}
      - {series: 'divvy_entity_timers_age_seconds{job="divvy",namespace="game",class="Order"}', values: 30x20 240x20}
      - {series: 'divvy_entity_effects_age_seconds{job="divvy",namespace="game",class="Order"}', values: 30x20 600x20}
      - {series: 'divvy_entity_projection_age_seconds{job="divvy",namespace="game",projection="orders"}', values: 1x20 600x20}
      - {series: 'divvy_entity_source_stopped{job="divvy",namespace="game",source="orders"}', values: 0x20 1x20}
      - {series: 'divvy_entity_run_rate{job="divvy",namespace="game",class="Order",method="Pay"}', values: 100x41}
      - {series: 'divvy_entity_error_rate{job="divvy",namespace="game",class="Order",method="Pay"}', values: 0.5x20 5x20}
      - {series: 'divvy_entity_counts_incomplete{job="divvy",namespace="game"}', values: 0x20 1x20}
      - {series: 'divvy_namespace_paused{job="divvy",namespace="game"}', values: 0x20 1x20}
      - {series: 'divvy_values_shard_fill_ratio{job="divvy",namespace="game"}', values: 0.7x20 0.9x20}
      - {series: 'divvy_values_commit_error_rate{job="divvy",namespace="game"}', values: 0x20 1x20}
      - {series: 'divvy_shapes_rejected{job="divvy",namespace="game",instance_id="b",change="A class is gone"}', values: _x21 1x20}
      - {series: 'divvy_entity_key_space_seconds{job="divvy",namespace="game"}', values: 3000x20 900x20}
      - {series: 'divvy_quarantined{job="divvy",namespace="game",kind="message",method="Catalog.Index"}', values: _x21 1x20}
      - {series: 'divvy_database_failing_instances{job="divvy",namespace="game"}', values: 0x20 1x20}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 20m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="DivvyServerDown"}', value: 2}
          - {labels: '{alertname="DivvyTooFewServers"}', value: 1}
          - {labels: '{alertname="DivvyNoServer"}', value: 1}
          - {labels: '{alertname="DivvyNoLeader"}', value: 1}
          - {labels: '{alertname="DivvyLeaderChanges"}', value: 1}
          - {labels: '{alertname="DivvySlowDisk"}', value: 1}
          - {labels: '{alertname="DivvyStoreFillsUp"}', value: 1}
          - {labels: '{alertname="DivvyNoController"}', value: 1}
          - {labels: '{alertname="DivvyShardsUnowned"}', value: 1}
          - {labels: '{alertname="DivvyMovesDoNotEnd"}', value: 1}
          - {labels: '{alertname="DivvyHandlersFail"}', value: 1}
          - {labels: '{alertname="DivvyStoreNearsQuota"}', value: 1}
          - {labels: '{alertname="DivvyEtcdIsNotCompacted"}', value: 1}
          - {labels: '{alertname="DivvyWorkIsParked"}', value: 1}
          - {labels: '{alertname="DivvyMessagesAreLate"}', value: 1}
          - {labels: '{alertname="DivvyTimersAreLate"}', value: 1}
          - {labels: '{alertname="DivvyEffectsKeepFailing"}', value: 1}
          - {labels: '{alertname="DivvyProjectionLags"}', value: 1}
          - {labels: '{alertname="DivvySourceIsStopped"}', value: 1}
          - {labels: '{alertname="DivvyMethodFails"}', value: 1}
          - {labels: '{alertname="DivvyCountsAreIncomplete"}', value: 1}
          - {labels: '{alertname="DivvyNamespaceIsPaused"}', value: 1}
          - {labels: '{alertname="DivvyShardFillsUp"}', value: 1}
          - {labels: '{alertname="DivvyCommitsFail"}', value: 1}
          - {labels: '{alertname="DivvyDatabaseFails"}', value: 1}
          - {labels: '{alertname="DivvyBuildIsRejected"}', value: 1}
          - {labels: '{alertname="DivvyKeySpaceRunsOut"}', value: 1}
          - {labels: '{alertname="DivvyWorkIsQuarantined"}', value: 1}
  # One cluster vanishes beside another that is healthy.
  - interval: 1m
    input_series:
      - {series: 'up{job="divvy-carts"}', values: 1x40}
      - {series: 'up{job="divvy-game"}', values: 1x20 stale}
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="DivvyNoServer",alertstate="firing"})
        eval_time: 40m
        exp_samples: [{labels: '{job="divvy-game"}', value: 1}]
  # Nothing was ever scraped.
  - promql_expr_test:
      - expr: count(ALERTS{alertname="DivvyNoServer",alertstate="firing"})
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 1}]
