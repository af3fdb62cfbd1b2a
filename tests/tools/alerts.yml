# promtool test rules: each alert fires where it must, and no other does. Every test begins with what is fine, and ends with what is not.
rule_files: [../../deploy/observe/alerts.yml]
evaluation_interval: 30s
tests:
  - name: a well node with some load, and a cluster that lost its leader for a moment
    interval: 30s
    input_series:
      - {series: 'up{job="crema", instance="a"}', values: '1x60'}
      - {series: 'up{job="other", instance="b"}', values: '0x60'}
      - {series: 'crema_http_requests_total{job="crema", route="/orders", status="201"}', values: '0+300x60'}
      - {series: 'crema_http_requests_total{job="crema", route="/orders", status="503"}', values: '0+3x60'}
      - {series: 'crema_http_requests_total{job="crema", route="/actuator/health/readiness", status="503"}', values: '0+300x60'}
      - {series: 'crema_books_broken{job="crema", instance="a", book="drinks"}', values: '0x20 1 0x39'}
      - {series: 'crema_overlap_violations_total{job="crema", instance="a"}', values: '2x60'}
      - {series: 'crema_service_misconfigured{job="crema", instance="a", context="stripe"}', values: '0x20 1 0x39'}
      - {series: 'crema_service_paused{job="crema", instance="a", context="stripe"}', values: '0x20 1x5 0x34'}
      - {series: 'crema_call_oldest_age_seconds{job="crema", instance="a", context="stripe"}', values: '0+30x28 0x31'}
      - {series: 'crema_damaged_values{job="crema", instance="a"}', values: '0x60'}
      - {series: 'crema_outbox_depth{job="crema", instance="a", context="drink"}', values: '0+20x30 600-20x30'}
      - {series: 'crema_dead_letters_total{job="crema", instance="a", context="drink"}', values: '7x60'}
      - {series: 'crema_restarts_total{job="crema", instance="a", context="drink"}', values: '0x20 3x40'}
      - {series: 'crema_bulkhead_state{job="crema", instance="a", context="drink"}', values: '0x20 1x5 2x2 0x33'}
      - {series: 'crema_disk_sync_seconds_bucket{job="crema", instance="a", le="0.01"}', values: '0+100x60'}
      - {series: 'crema_disk_sync_seconds_bucket{job="crema", instance="a", le="+Inf"}', values: '0+100x60'}
      - {series: 'crema_store_commits_waited_seconds_total{job="crema", instance="a"}', values: '0+0.1x60'}
      - {series: 'crema_cluster_leads{job="crema", instance="a"}', values: '1x20 0 0x39'}
      - {series: 'crema_cluster_leads{job="crema", instance="b"}', values: '0x20 0 1x39'}
      - {series: 'crema_cluster_nodes{job="crema", instance="a"}', values: '2x60'}
      - {series: 'crema_cluster_peers_up{job="crema", instance="a"}', values: '1x20 0 1x39'}
      - {series: 'crema_cluster_applied{job="crema", instance="a"}', values: '0+1000x60'}
      - {series: 'crema_cluster_applied{job="crema", instance="b"}', values: '0 0+1000x59'}
    promql_expr_test:
      - {eval_time: 10m30s, expr: &firing 'count by (alertname, severity, instance) (ALERTS{alertstate="firing"})', exp_samples: []}
      - {eval_time: 14m, expr: *firing, exp_samples: []}
      - {eval_time: 30m, expr: *firing, exp_samples: []}

  - name: a node does not answer
    interval: 30s
    input_series: [{series: 'up{job="shop/crema", instance="a"}', values: '1x10 0x10'}]
    promql_expr_test:
      - {eval_time: 5m30s, expr: *firing, exp_samples: []}
      - {eval_time: 7m, expr: *firing, exp_samples: [{labels: '{alertname="CremaNodeDown", severity="critical", instance="a"}', value: 1}]}

  - name: every tenth request fails
    interval: 30s
    input_series:
      - {series: 'crema_http_requests_total{job="crema", route="/orders", status="201"}', values: '0+90x30'}
      - {series: 'crema_http_requests_total{job="crema", route="/orders", status="504"}', values: '0x10 0+10x20'}
    promql_expr_test:
      - {eval_time: 5m, expr: *firing, exp_samples: []}
      - {eval_time: 12m, expr: *firing, exp_samples: [{labels: '{alertname="CremaRequestsFailing", severity="critical"}', value: 1}]}

  - name: an order lacks its drink
    interval: 30s
    input_series: [{series: 'crema_books_broken{instance="a", book="drinks"}', values: '0x10 1x10'}]
    promql_expr_test:
      - {eval_time: 5m30s, expr: *firing, exp_samples: []}
      - {eval_time: 7m, expr: *firing, exp_samples: [{labels: '{alertname="CremaBooksBroken", severity="critical", instance="a"}', value: 1}]}

  - name: a payment has an open item
    interval: 30s
    input_series: [{series: 'crema_books_broken{instance="a", book="open-items"}', values: '0x10 1x10'}]
    promql_expr_test:
      - {eval_time: 5m30s, expr: *firing, exp_samples: []}
      - {eval_time: 7m, expr: *firing, exp_samples: [{labels: '{alertname="CremaPaymentsDiffer", severity="warning", instance="a"}', value: 1}]}

  - name: a service refuses its key
    interval: 30s
    input_series: [{series: 'crema_service_misconfigured{instance="a", context="stripe"}', values: '0x10 1x10'}]
    promql_expr_test:
      - {eval_time: 7m, expr: *firing, exp_samples: []}
      - {eval_time: 8m, expr: *firing, exp_samples: [{labels: '{alertname="CremaServiceMisconfigured", severity="critical", instance="a"}', value: 1}]}

  - name: a service keeps refusing calls
    interval: 30s
    input_series: [{series: 'crema_service_refusing{instance="a", context="stripe"}', values: '0x10 1x10'}]
    promql_expr_test:
      - {eval_time: 5m, expr: *firing, exp_samples: []}
      - {eval_time: 6m, expr: *firing, exp_samples: [{labels: '{alertname="CremaCallsRefused", severity="critical", instance="a"}', value: 1}]}

  - name: a webhook cannot be read
    interval: 30s
    input_series: [{series: 'crema_webhooks_total{instance="a", service="stripe", result="unreadable"}', values: '0x10 1x10'}]
    promql_expr_test:
      - {eval_time: 5m, expr: *firing, exp_samples: []}
      - {eval_time: 6m, expr: *firing, exp_samples: [{labels: '{alertname="CremaWebhooksUnreadable", severity="warning", instance="a"}', value: 1}]}

  - name: calls stay paused after a restore
    interval: 30s
    input_series: [{series: 'crema_service_paused{instance="a", context="stripe"}', values: '1x20'}]
    promql_expr_test:
      - {eval_time: 4m30s, expr: *firing, exp_samples: []}
      - {eval_time: 5m30s, expr: *firing, exp_samples: [{labels: '{alertname="CremaCallsPaused", severity="critical", instance="a"}', value: 1}]}

  - name: a call has no result for long
    interval: 30s
    input_series: [{series: 'crema_call_oldest_age_seconds{instance="a", context="stripe"}', values: '0+30x40'}]
    promql_expr_test:
      - {eval_time: 15m, expr: *firing, exp_samples: []}
      - {eval_time: 16m, expr: *firing, exp_samples: [{labels: '{alertname="CremaCallsWaiting", severity="warning", instance="a"}', value: 1}]}

  - name: an overlapping step is refused at its commit
    interval: 30s
    input_series: [{series: 'crema_overlap_violations_total{instance="a"}', values: '0x10 1x10'}]
    promql_expr_test:
      - {eval_time: 5m, expr: *firing, exp_samples: []}
      - {eval_time: 6m, expr: *firing, exp_samples: [{labels: '{alertname="CremaOverlapViolated", severity="critical", instance="a"}', value: 1}]}

  - name: a duty is overdue, at first for a moment
    interval: 30s
    input_series: [{series: 'crema_duty_deadline_seconds{instance="a", duty="backup"}', values: '-1x5 60x5 -1x20'}]
    promql_expr_test:
      - {eval_time: 10m, expr: *firing, exp_samples: []}
      - {eval_time: 12m, expr: *firing, exp_samples: [{labels: '{alertname="CremaDutyOverdue", severity="critical", instance="a"}', value: 1}]}

  - name: evolve has changed without a new version
    interval: 30s
    input_series: [{series: 'crema_states_differing{instance="a"}', values: '0x10 1x10'}]
    promql_expr_test:
      - {eval_time: 5m, expr: *firing, exp_samples: []}
      - {eval_time: 6m, expr: *firing, exp_samples: [{labels: '{alertname="CremaStatesDiffer", severity="critical", instance="a"}', value: 1}]}

  - name: the disk has damaged a value
    interval: 30s
    input_series: [{series: 'crema_damaged_values{instance="a"}', values: '0x10 1x10'}]
    promql_expr_test:
      - {eval_time: 5m, expr: *firing, exp_samples: []}
      - {eval_time: 6m, expr: *firing, exp_samples: [{labels: '{alertname="CremaDataDamaged", severity="critical", instance="a"}', value: 1}]}

  - name: a context is stopped, and messages for it come in
    interval: 30s
    input_series: [{series: 'crema_outbox_depth{instance="a", context="drink"}', values: '0x60 0+5x60'}]
    promql_expr_test:
      - {eval_time: 35m, expr: *firing, exp_samples: []}
      - {eval_time: 58m, expr: *firing, exp_samples: [{labels: '{alertname="CremaOutboxGrowing", severity="warning", instance="a"}', value: 1}]}

  - name: a message became a dead letter
    interval: 30s
    input_series: [{series: 'crema_dead_letters_total{instance="a", context="drink"}', values: '0x10 1x60'}]
    promql_expr_test:
      - {eval_time: 5m, expr: *firing, exp_samples: []}
      - {eval_time: 6m, expr: *firing, exp_samples: [{labels: '{alertname="CremaDeadLetters", severity="warning", instance="a"}', value: 1}]}
      - {eval_time: 30m, expr: *firing, exp_samples: []}

  - name: an actor is restarted every minute
    interval: 30s
    input_series: [{series: 'crema_restarts_total{instance="a", context="drink"}', values: '0+0.5x40'}]
    promql_expr_test:
      - {eval_time: 5m, expr: *firing, exp_samples: []}
      - {eval_time: 15m, expr: *firing, exp_samples: [{labels: '{alertname="CremaContextRestarts", severity="warning", instance="a"}', value: 1}]}

  - name: a circuit stays open, but for tries
    interval: 30s
    input_series: [{series: 'crema_bulkhead_state{instance="a", context="payment"}', values: '0x10 1 1 2 1 1 2 1 1 2 1 1 2 1 1'}]
    promql_expr_test:
      - {eval_time: 10m, expr: *firing, exp_samples: []}
      - {eval_time: 12m, expr: *firing, exp_samples: [{labels: '{alertname="CremaCircuitOpen", severity="warning", instance="a"}', value: 1}]}

  - name: syncs take long, and on another node commits are slowed down
    interval: 30s
    input_series:
      - {series: 'crema_disk_sync_seconds_bucket{instance="a", le="0.1"}', values: '0+95x40'}
      - {series: 'crema_disk_sync_seconds_bucket{instance="a", le="0.25"}', values: '0+100x40'}
      - {series: 'crema_disk_sync_seconds_bucket{instance="a", le="+Inf"}', values: '0+100x40'}
      - {series: 'crema_store_commits_waited_seconds_total{instance="b"}', values: '0+3x40'}
    promql_expr_test:
      - {eval_time: 10m, expr: *firing, exp_samples: []}
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CremaDiskSlow", severity="warning", instance="a"}', value: 1}
          - {labels: '{alertname="CremaDiskSlow", severity="warning", instance="b"}', value: 1}

  - name: nodes run, but something is wrong with them
    interval: 30s
    input_series:
      - {series: 'crema_disk_syncs_in_flight{instance="a"}', values: '1x30'}
      - {series: 'crema_disk_sync_seconds_count{instance="a"}', values: '0+100x10 1000x19'}
      - {series: 'crema_cluster_unfit{instance="a", reason="stalled"}', values: '0x7 1 0 0 1x19'}
      - {series: 'crema_cluster_rebuilds_total{instance="b"}', values: '0x10 1x19'}
      - {series: 'crema_cluster_duplicate_names{instance="b"}', values: '0x10 1x19'}
      - {series: 'crema_certificate_expiry_timestamp_seconds{instance="b"}', values: '1814700x30'}
    promql_expr_test:
      - {eval_time: 4m, expr: *firing, exp_samples: []}
      - eval_time: 10m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CremaDiskHung", severity="critical", instance="a"}', value: 1}
          - {labels: '{alertname="CremaClusterNodeUnfit", severity="warning", instance="a"}', value: 1}
          - {labels: '{alertname="CremaClusterReplicaRebuilt", severity="warning", instance="b"}', value: 1}
          - {labels: '{alertname="CremaClusterDuplicateName", severity="warning", instance="b"}', value: 1}
          - {labels: '{alertname="CremaCertificateExpiring", severity="warning", instance="b"}', value: 1}

  - name: space runs out
    interval: 30s
    input_series:
      - {series: 'crema_disk_free_bytes{instance="a"}', values: '1073741824x20 1073741823x20'}
      - {series: 'crema_disk_data_file_bytes{instance="a"}', values: '80x20 81x20'}
      - {series: 'crema_disk_data_file_limit_bytes{instance="a"}', values: '100x41'}
    promql_expr_test:
      - {eval_time: 10m, expr: *firing, exp_samples: []}
      - eval_time: 18m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CremaDiskFilling", severity="warning", instance="a"}', value: 1}
          - {labels: '{alertname="CremaDataFileNearLimit", severity="warning", instance="a"}', value: 1}

  - name: b lacks the backup.url of its cluster, unlike the standalone c
    interval: 30s
    input_series:
      - {series: 'crema_backup_enabled{instance="a"}', values: '1x40'}
      - {series: 'crema_backup_enabled{instance="b"}', values: '0x40'}
      - {series: 'crema_backup_enabled{instance="c"}', values: '0x40'}
      - {series: 'crema_cluster_leads{instance="b"}', values: '1x40'}
    promql_expr_test:
      - {eval_time: 14m, expr: *firing, exp_samples: []}
      - eval_time: 17m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CremaBackupMissing", severity="warning", instance="b"}', value: 1}

  - name: two nodes of three are down, and the last one cannot lead
    interval: 30s
    input_series: [{series: 'crema_cluster_leads{job="crema", instance="a"}', values: '1x10 0x10'}]
    promql_expr_test:
      - {eval_time: 5m30s, expr: *firing, exp_samples: []}
      - {eval_time: 7m, expr: *firing, exp_samples: [{labels: '{alertname="CremaClusterHasNoLeader", severity="critical"}', value: 1}]}

  - name: one node of three is gone, and nobody knows its address any more
    interval: 30s
    input_series:
      - {series: 'crema_cluster_nodes{instance="a"}', values: '3x160'}
      - {series: 'crema_cluster_peers_up{instance="a"}', values: '2x10 1x150'}
    promql_expr_test:
      - {eval_time: 6m, expr: *firing, exp_samples: []}
      - {eval_time: 70m, expr: *firing, exp_samples: [{labels: '{alertname="CremaClusterNodeLost", severity="warning", instance="a"}', value: 1}]}

  - name: a follower takes less than the leader writes
    interval: 30s
    input_series:
      - {series: 'crema_cluster_applied{job="crema", instance="a"}', values: '0+1000x40'}
      - {series: 'crema_cluster_applied{job="crema", instance="b"}', values: '0+500x40'}
      - {series: 'crema_cluster_leads{job="crema", instance="a"}', values: '1x40'}
    promql_expr_test:
      - {eval_time: 5m, expr: *firing, exp_samples: []}
      - {eval_time: 10m, expr: *firing, exp_samples: [{labels: '{alertname="CremaClusterNodeBehind", severity="warning", instance="b"}', value: 1}]}

  - name: a node is scaled away, and removed two minutes later
    interval: 30s
    input_series:
      - {series: 'crema_cluster_nodes{instance="a"}', values: '4x15 3x30'}
      - {series: 'crema_cluster_peers_up{instance="a"}', values: '3x10 2x35'}
    promql_expr_test:
      - {eval_time: 7m30s, expr: *firing, exp_samples: []}
      - {eval_time: 20m, expr: *firing, exp_samples: []}

  - name: logs of other shards and clusters have other lengths, and their leaders are no substitute
    interval: 30s
    input_series:
      - {series: 'crema_cluster_applied{namespace="x", instance="a", shard="0"}', values: '9000x40'}
      - {series: 'crema_cluster_applied{namespace="x", instance="a", shard="1"}', values: '10x40'}
      - {series: 'crema_cluster_applied{namespace="y", instance="b", shard="1"}', values: '500x40'}
      - {series: 'crema_cluster_leads{namespace="x", instance="a", shard="0"}', values: '1x40'}
      - {series: 'crema_cluster_leads{namespace="x", instance="a", shard="1"}', values: '1x20 0x20'}
      - {series: 'crema_cluster_leads{namespace="y", instance="b", shard="1"}', values: '1x40'}
    promql_expr_test:
      - {eval_time: 10m, expr: *firing, exp_samples: []}
      - {eval_time: 12m, expr: *firing, exp_samples: [{labels: '{alertname="CremaClusterHasNoLeader", severity="critical"}', value: 1}]}

  - name: a new leader has a dead letter in its first sample
    interval: 30s
    input_series:
      - {series: 'up{instance="a"}', values: '1x90'}
      - {series: 'crema_dead_letters_total{instance="a", context="drink"}', values: '_x40 1x50'}
    promql_expr_test:
      - {eval_time: 21m, expr: *firing, exp_samples: [{labels: '{alertname="CremaDeadLetters", severity="warning", instance="a"}', value: 1}]}
      - {eval_time: 40m, expr: *firing, exp_samples: []}

  - name: a budget is exceeded once, and later all the time
    interval: 30s
    input_series:
      - {series: 'crema_http_budget_exceeded_total{instance="a", budget="connections"}', values: '0 0 9x20 10+5x20'}
    promql_expr_test:
      - {eval_time: 7m, expr: *firing, exp_samples: []}
      - {eval_time: 20m, expr: *firing, exp_samples: [{labels: '{alertname="CremaBudgetExceeded", severity="warning", instance="a"}', value: 1}]}
