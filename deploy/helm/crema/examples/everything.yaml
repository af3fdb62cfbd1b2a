# All of the chart's features: the HTTP API with TLS and tokens behind an Ingress, metrics, and autoscaling.
nodes: 3
cluster:
  secret: crema-peers
secretFiles:
  security.keysFile: {secret: crema-access, key: tokens.json}
  http.managementTokenFile: {secret: crema-access, key: management-token}
  http.certificateFile: {secret: crema-http, key: tls.crt}
  http.keyFile: {secret: crema-http, key: tls.key}
httpAuthority: {secret: crema-http, key: ca.crt}
settings:
  http.trustedProxies: [10.0.0.0/8]
  payment.bulkhead.callTimeoutMs: 610
kafka:
  enabled: true
spread: required
networkPolicy:
  from:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: ingress-nginx}}
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}
ingress:
  enabled: true
  class: nginx
  host: shop.example
  annotations:
    nginx.ingress.kubernetes.io/backend-protocol: HTTPS
serviceMonitor:
  enabled: true
autoscaling:
  enabled: true
