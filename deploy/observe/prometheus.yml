# For docker-compose.yml: discovers the running nodes by name.
global:
  scrape_interval: 5s
  evaluation_interval: 5s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: crema
    metrics_path: /actuator/prometheus
    dns_sd_configs:
      - names: [crema, traced, n1, n2, n3, gateway, order, payment, sale, drink, customercenter]
        type: A
        port: 8080
        refresh_interval: 5s
    relabel_configs:
      - {source_labels: [__meta_dns_name], target_label: instance}
