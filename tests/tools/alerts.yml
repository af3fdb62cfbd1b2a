# promtool test rules: each alert fires where it must, and no other does.
rule_files: [../../deploy/observe/alerts.yml]
evaluation_interval: 30s
tests:
  - name: each severity waits for its time, and a condition fires once however many nodes report it
    interval: 30s
    input_series:
      - {series: 'crema_condition_since_timestamp_seconds{job="crema", instance="a", type="MicroserviceDown", severity="critical"}', values: '1x40'}
      - {series: 'crema_condition_since_timestamp_seconds{job="crema", instance="b", type="MicroserviceDown", severity="critical"}', values: '2x40'}
      - {series: 'crema_condition_since_timestamp_seconds{job="crema", instance="a", type="DeadLetters", severity="warning"}', values: '1x40'}
      - {series: 'crema_condition_since_timestamp_seconds{job="crema", instance="a", type="UntrustedProxy", severity="info"}', values: '1x40'}
      - {series: 'up{job="crema", instance="c"}', values: '0x40'}
    promql_expr_test:
      - {eval_time: 30s, expr: &firing 'count by (alertname, severity) (ALERTS{alertstate="firing"})', exp_samples: []}
      - {eval_time: 2m30s, expr: *firing, exp_samples: [&critical {labels: '{alertname="CremaCondition", severity="critical"}', value: 1}]}
      - {eval_time: 14m, expr: *firing, exp_samples: [*critical, &warning {labels: '{alertname="CremaCondition", severity="warning"}', value: 1}]}
      - {eval_time: 15m, expr: *firing, exp_samples: [*critical, *warning, {labels: '{alertname="CremaCondition", severity="info"}', value: 1}]}

  - name: a node does not answer, and no node of its job says so
    interval: 30s
    input_series:
      - {series: 'up{job="shop/crema", instance="a"}', values: '1x10 0x10'}
      - {series: 'up{job="other", instance="b"}', values: '0x20'}
      - {series: 'crema_condition_since_timestamp_seconds{job="crema", type="NodeDown"}', values: '1x20'}
    promql_expr_test:
      - {eval_time: 6m, expr: *firing, exp_samples: []}
      - {eval_time: 7m, expr: *firing, exp_samples: [{labels: '{alertname="CremaNodeDown", severity="critical"}', value: 1}]}
