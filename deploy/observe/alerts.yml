# Alert rules for Prometheus. The nodes detect problems themselves, and export them as conditions (docs/reference/conditions.md). Each condition
# raises one alert, however many nodes report it, with the labels `type`, `subject` and `severity`. `runbook_url` is a page of this source
# tree.
#
# The Prometheus job that scrapes the nodes must have "crema" in its name. Each system needs its own job or namespace.
groups:
  - name: crema
    rules:
      - alert: CremaCondition
        expr: min by (namespace, job, system, type, subject, severity, summary) (crema_condition_since_timestamp_seconds{severity="critical"})
        for: 1m
        annotations: &condition
          summary: "{{ $labels.summary }}"
          description: "Run `crema health` at any node. It shows the details, the work that is delayed, and the remedy."
          runbook_url: docs/reference/conditions.md

      # The delay is longer than the chart's cluster.removeAfterMs, so that a node that was removed by scaling down raises no alert.
      - alert: CremaCondition
        expr: min by (namespace, job, system, type, subject, severity, summary) (crema_condition_since_timestamp_seconds{severity="warning"})
        for: 3m
        annotations: *condition

      - alert: CremaCondition
        expr: min by (namespace, job, system, type, subject, severity, summary) (crema_condition_since_timestamp_seconds{severity="info"})
        for: 15m
        annotations: *condition

      # Fires only if no other node reports the outage as a condition, so that one outage raises one alert.
      - alert: CremaNodeDown
        expr: up{job=~".*crema.*"} == 0 unless on (namespace, job) crema_condition_since_timestamp_seconds{type=~"MicroserviceDown|NodeDown"}
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is down"
          description: Restart the node. If it does not start, the last line on standard error has the cause.
          runbook_url: docs/how-to/troubleshoot-a-node.md
