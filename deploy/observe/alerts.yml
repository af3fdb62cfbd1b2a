# Alert rules for Prometheus. The nodes decide what is wrong, and export it as conditions (docs/conditions.md). An alert has its condition's
# labels `type`, `subject` and `severity`, however many nodes report it. `runbook_url` is a page of this source tree.
#
# To scrape nodes, give their job a name with "crema" in it. Each system needs its own job, or namespace.
groups:
  - name: crema
    rules:
      - alert: CremaCondition
        expr: min by (namespace, job, system, type, subject, severity, summary) (crema_condition_since_timestamp_seconds{severity="critical"})
        for: 1m
        annotations: &condition
          summary: "{{ $labels.summary }}"
          description: "`crema health` at any node has the details, what waits, and the remedy."
          runbook_url: docs/conditions.md

      # Longer than the chart's cluster.removeAfterMs, so a node that was scaled away raises no alert.
      - alert: CremaCondition
        expr: min by (namespace, job, system, type, subject, severity, summary) (crema_condition_since_timestamp_seconds{severity="warning"})
        for: 3m
        annotations: *condition

      - alert: CremaCondition
        expr: min by (namespace, job, system, type, subject, severity, summary) (crema_condition_since_timestamp_seconds{severity="info"})
        for: 15m
        annotations: *condition

      # Only if no other node says so.
      - alert: CremaNodeDown
        expr: up{job=~".*crema.*"} == 0 unless on (namespace, job) crema_condition_since_timestamp_seconds{type=~"MicroserviceDown|NodeDown"}
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is down"
          description: Restart the node. If it does not start, the last line on standard error has the cause.
          runbook_url: docs/errors/node/README.md
