# Alert rules for Prometheus. Each requires an action: `description` states it, and `runbook_url` is the page of this source tree with the
# details. To scrape nodes, give their job a name with "crema" in it. Each cluster needs its own job, or namespace.
groups:
  - name: crema
    rules:
      - alert: CremaNodeDown
        expr: up{job=~".*crema.*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is down"
          description: Restart the node. If it does not start, the last line on standard error has the cause.
          runbook_url: docs/errors/node/README.md

      - alert: CremaRequestsFailing
        expr: |
          sum by (job) (rate(crema_http_requests_total{status=~"0|5..", route!~"/actuator.*"}[2m]))
            / sum by (job) (rate(crema_http_requests_total{route!~"/actuator.*"}[2m])) > 0.05
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to {{ $labels.job }} fail"
          description: The detail of each error response has the cause. /actuator/health lists the components that are DOWN, and `crema context list` shows stopped contexts.
          runbook_url: docs/stuck.md#requests-are-refused

      - alert: CremaPaymentsDiffer
        expr: crema_books_broken{book=~"provider-(net|account)|open-items"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The payment provider's records differ from those of {{ $labels.instance }} (book '{{ $labels.book }}')"
          description: "A manager has to resolve the items in `GET /openItems`. If there is none, see `GET /reconciliations` and `crema calls list`."
          runbook_url: docs/payments.md#open-items

      - alert: CremaBooksBroken
        expr: crema_books_broken{book!~"provider-(net|account)|open-items"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "In the book '{{ $labels.book }}' of {{ $labels.instance }}{{ with $labels.shard }} (shard {{ . }}){{ end }}, {{ $value }} numbers do not balance"
          description: "`crema books` names them. A context is stopped, or a message failed: `crema outbox`, `crema deadletters list`."
          runbook_url: docs/operations.md#consistency-checks

      - alert: CremaOverlapViolated
        expr: increase(crema_overlap_violations_total[15m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}{{ with $labels.shard }} (shard {{ . }}){{ end }} has an overlapping step that its rule refused at the commit"
          description: "A command in an `overlaps` declaration depends on another pending step. The log names the aggregate: check its state, and correct the declaration."
          runbook_url: docs/transactions.md#overlapping-steps

      - alert: CremaDutyOverdue
        expr: crema_duty_deadline_seconds < 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The duty '{{ $labels.duty }}' of {{ $labels.instance }}{{ with $labels.shard }} (shard {{ . }}){{ end }} is overdue"
          description: "`crema health` says up to when it has succeeded, and has its last error."
          runbook_url: docs/operations.md#background-duties

      - alert: CremaStatesDiffer
        expr: crema_states_differing > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} states of {{ $labels.context }} on {{ $labels.instance }}{{ with $labels.shard }} (shard {{ . }}){{ end }} differ from their events"
          description: "`crema health` has examples. If evolve has changed, raise the context's version."
          runbook_url: docs/errors/node/states-differ.md

      - alert: CremaDataDamaged
        expr: crema_damaged_values > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} stored values of {{ $labels.instance }}{{ with $labels.shard }} (shard {{ . }}){{ end }} are damaged"
          description: The disk or the memory is failing. Copy the data directory before anything else, then run `crema verify` on the copy.
          runbook_url: docs/errors/node/corrupt-data.md

      - alert: CremaOutboxGrowing
        expr: |
          crema_outbox_depth > 100
            and min_over_time(crema_outbox_depth[10m]) > max_over_time(crema_outbox_depth[10m] offset 15m)
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} messages wait for {{ $labels.context }} on {{ $labels.instance }}{{ with $labels.shard }} (shard {{ . }}){{ end }}, and the backlog is growing"
          description: "`crema outbox` says why they wait. At runtime.outboxMax, requests that would add to them are refused."
          runbook_url: docs/stuck.md#pending-messages

      - alert: CremaServiceMisconfigured
        expr: crema_service_misconfigured > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}{{ with $labels.shard }} (shard {{ . }}){{ end }} cannot call {{ $labels.context }}: a setting is missing, or its key is refused"
          description: "`crema calls list` names the setting. Calls wait, and none is lost."
          runbook_url: docs/errors/node/calls-wait.md

      - alert: CremaCallsRefused
        expr: crema_service_refusing > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.context }} keeps refusing the calls of {{ $labels.instance }}{{ with $labels.shard }} (shard {{ . }}){{ end }}"
          description: "`crema calls list` shows the service's message. If it is the payment provider, customers cannot pay online."
          runbook_url: docs/external-services.md#refusals

      - alert: CremaWebhooksUnreadable
        expr: increase(crema_webhooks_total{result="unreadable"}[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot read signed webhooks of {{ $labels.service }}"
          description: "The log has the reason. Check the format that the service's endpoint sends."
          runbook_url: docs/external-services.md#refusals

      - alert: CremaCallsPaused
        expr: crema_service_paused > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Calls of {{ $labels.instance }}{{ with $labels.shard }} (shard {{ . }}){{ end }} to {{ $labels.context }} are still paused after a restore"
          description: "Compare `crema calls list` with the service's records, then run `crema calls resume`."
          runbook_url: docs/errors/node/calls-wait.md#paused-after-a-restore

      - alert: CremaCallsWaiting
        expr: crema_call_oldest_age_seconds > 900
        labels: {severity: warning}
        annotations:
          summary: "A call of {{ $labels.instance }}{{ with $labels.shard }} (shard {{ . }}){{ end }} to {{ $labels.context }} has had no result for {{ $value | humanizeDuration }}"
          description: "`crema calls list` says why it waits. It is retried automatically."
          runbook_url: docs/errors/node/calls-wait.md

      - alert: CremaBudgetExceeded
        expr: rate(crema_http_budget_exceeded_total[2m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Clients of {{ $labels.instance }} keep exceeding the budget {{ $labels.budget }}"
          description: "`/actuator/health` has the last address. Block it, or raise the setting if the traffic is wanted."
          runbook_url: docs/budgets.md#when-a-budget-is-exceeded

      # The series begins when a node first leads the shard. increase() misses what was counted before its first sample.
      - alert: CremaDeadLetters
        expr: |
          increase(crema_dead_letters_total[15m]) > 0
            or (crema_dead_letters_total > 0 unless crema_dead_letters_total offset 15m) and on (job, instance) up offset 15m == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.context }} on {{ $labels.instance }}{{ with $labels.shard }} (shard {{ . }}){{ end }} could not handle a message"
          description: "`crema deadletters list` shows the error. Fix the cause, then replay the message."
          runbook_url: docs/errors/node/dead-letters.md

      - alert: CremaContextRestarts
        expr: increase(crema_restarts_total[15m]) > 5
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.context }} on {{ $labels.instance }}{{ with $labels.shard }} (shard {{ . }}){{ end }} fails repeatedly"
          description: "`crema supervisors` shows which actor fails, and why. If the failures continue, the node stops."
          runbook_url: docs/errors/node/restart-intensity.md

      - alert: CremaCircuitOpen
        expr: crema_bulkhead_state > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.context }} on {{ $labels.instance }}{{ with $labels.shard }} (shard {{ . }}){{ end }} has an open circuit breaker"
          description: Requests that need it get 503. /actuator/circuitbreakers says why the circuit opened. It closes automatically once calls succeed.
          runbook_url: docs/stuck.md#requests-are-refused

      - alert: CremaDiskSlow
        expr: |
          histogram_quantile(0.99, sum by (job, instance, le) (rate(crema_disk_sync_seconds_bucket[5m]))) > 0.1
            or max by (job, instance) (rate(crema_store_commits_waited_seconds_total[5m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is slow"
          description: Check whether other processes write to this disk, and whether it is failing. Otherwise it is too slow for this write load.
          runbook_url: docs/errors/node/slow-disk.md

      - alert: CremaBackupMissing
        expr: crema_backup_enabled == 0 and on (job, instance) crema_cluster_leads and on (namespace, job) crema_backup_enabled == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no backup, unlike other nodes of its cluster"
          description: Give all nodes of a cluster the same backup.url.
          runbook_url: docs/operate/backup.md#if-the-store-fails

      - alert: CremaDiskFilling
        expr: crema_disk_free_bytes < 2^30 or crema_disk_free_bytes < crema_disk_data_file_bytes
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B of disk space left"
          description: Free disk space. Base backups, snapshots and erasures need room for a second data file. At 0, writes are rejected.
          runbook_url: docs/errors/node/disk-full.md

      - alert: CremaDataFileNearLimit
        expr: crema_disk_data_file_bytes / crema_disk_data_file_limit_bytes > 0.8
        labels: {severity: warning}
        annotations:
          summary: "A data file of {{ $labels.instance }} has {{ $value | humanizePercentage }} of its maximum size"
          description: Raise data.mapBytesMax, and restart the node. At the limit, writes are rejected.
          runbook_url: docs/errors/node/disk-full.md

      - alert: CremaDiskHung
        expr: crema_disk_syncs_in_flight > 0 and increase(crema_disk_sync_seconds_count[1m]) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A sync on {{ $labels.instance }} does not return"
          description: The node cannot write. Check the disk or volume, and the kernel's log.
          runbook_url: docs/errors/node/slow-disk.md

      - alert: CremaCertificateExpiring
        expr: crema_certificate_expiry_timestamp_seconds - time() < 21 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.source }} on {{ $labels.instance }} expires within three weeks, or has expired"
          description: Replace it, and send SIGHUP. After the expiry, new connections fail.
          runbook_url: docs/errors/node/certificate-expires.md

      - alert: CremaClusterNodeUnfit
        expr: crema_cluster_unfit > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is unfit: {{ $labels.reason }}"
          description: "`crema cluster status` says what to do. Fitter nodes serve in its place, if there are any."
          runbook_url: docs/cluster.md#unfit-nodes

      # A small replica is rebuilt between two scrapes.
      - alert: CremaClusterReplicaRebuilt
        expr: increase(crema_cluster_rebuilds_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A replica of {{ $labels.instance }}{{ with $labels.shard }} (shard {{ . }}){{ end }} was damaged, and is replaced by a copy"
          description: Check the node's disk and memory. Then delete the old data in `differing/`.
          runbook_url: docs/cluster.md#unfit-nodes

      - alert: CremaClusterDuplicateName
        expr: crema_cluster_duplicate_names > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has refused a second node with the name of a running one"
          description: "`crema cluster status` has the name. Give the second node another cluster.node."
          runbook_url: docs/cluster.md#recovering-from-failures

      - alert: CremaClusterHasNoLeader
        expr: sum by (namespace, job, shard) (crema_cluster_leads) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No node of {{ $labels.job }} reports that it leads{{ with $labels.shard }} shard {{ . }}{{ end }}"
          description: "Requests that need a shard without a leader fail. `crema cluster status` names the missing nodes: start them."
          runbook_url: docs/cluster.md#recovering-from-failures

      # `for` is longer than the chart's cluster.removeAfterMs, so a node that was scaled away raises no alert.
      - alert: CremaClusterNodeLost
        expr: max without (shard) (crema_cluster_nodes - 1 - crema_cluster_peers_up) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach {{ $value }} of the other nodes"
          description: "`crema cluster status` names them. Start them, repair the network, or run `crema cluster remove`."
          runbook_url: docs/cluster.md#recovering-from-failures

      # Each shard numbers its own entries. No node can catch up in a shard without a leader, which has its own alert.
      - alert: CremaClusterNodeBehind
        expr: |
          crema_cluster_applied < on (namespace, job, shard) group_left () max by (namespace, job, shard) (crema_cluster_applied offset 1m)
            and on (namespace, job, shard) crema_cluster_leads == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}{{ with $labels.shard }} (shard {{ . }}){{ end }} is more than a minute behind the other nodes"
          description: The node's disk, CPU or network is too slow. While it is behind, the cluster may not survive the loss of another node.
          runbook_url: docs/cluster.md#recovering-from-failures
