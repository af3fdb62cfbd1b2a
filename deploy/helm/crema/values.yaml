# docs/how-to/deploy-on-kubernetes.md explains these values. examples/ has values for one node, a cluster, microservices, and all features.

# The system to serve: cafeteria, rewards, hotel, breakfast or preorder.
system: cafeteria

image:
  repository: crema
  tag: ""                # empty: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []

# The number of nodes. 1 is a standalone node. 3 nodes tolerate the loss of one node, and 5 tolerate the loss of two.
nodes: 1

# The number of additional nodes, which must be less than `nodes`. Changing this value does not restart the other nodes. Use it instead of
# `kubectl scale`.
extraNodes: 0

# The number of shards. With 0, a cluster gets 24 shards, which suit 3 to 12 nodes, and each microservice gets 1. Only a restore can change
# the number later. A standalone node ignores this value.
shards: 0

# The microservices by name. Each gets its own StatefulSet. Every context must appear, either as a name or in a `with` list. If this value
# is set, `nodes` and `extraNodes` above count the gateways, and `shards` applies to each microservice.
#   order: {with: [sale]}                    further contexts of this microservice
#   payment: {nodes: 3, extraNodes: 1}       as above, but with any number of additional nodes; default: 1 and 0
#   payment: {nodesMax: 2}                   the limit of its autoscaler; default: one node for each shard
#   drink: {imageTag: 0.1.1}                 default: image.tag
#   loyalty: {reservedRange: 1}              a microservice that was added later, and uses the first reserved shard range
microservices: {}

# How many microservices can be added later. Only a restore changes this number.
reservedShardRanges: 1

# Settings by their names, as `crema config explain` prints them:
#   payment.bulkhead.callTimeoutMs: 610
settings: {}

# Settings that name a file, each with the Secret key to mount:
#   security.keysFile: {secret: crema-access, key: tokens.json}
#   http.managementTokenFile: {secret: crema-access, key: management-token}
#   http.certificateFile: {secret: crema-http, key: tls.crt}
#   http.keyFile: {secret: crema-http, key: tls.key}
secretFiles: {}

# The CA that Prometheus and `helm test` trust, if the HTTP API uses TLS with a private CA:
#   {secret: crema-http, key: ca.crt}
httpAuthority: {}

cluster:
  # A Secret with authority.pem, and for each node NAME.pem and NAME-key.pem, as `crema certs` creates them. Required for a cluster.
  secret: ""

# If enabled, Kafka clients in this Kubernetes cluster can read the events at RELEASE:9092. That port has the same TLS certificate, token
# keys and network policy as the HTTP API (docs/reference/kafka.md).
kafka:
  enabled: false

# The volumes must be disks: a node rejects network file systems such as NFS. An empty class selects the default storage class.
storage:
  data: {size: 8Gi, class: ""}
  logs: {size: 1Gi, class: ""}

resources:
  requests: {cpu: 250m, memory: 256Mi}
  limits: {memory: 1Gi}

# How pods are spread over machines. With `preferred`, two nodes share a machine only if necessary. With `required`, they never do.
spread: preferred
nodeSelector: {}
tolerations: []

# An existing service account, such as one with an EKS role for the bucket of backup.url.
serviceAccountName: ""

networkPolicy:
  enabled: true
  # The NetworkPolicy peers that may reach the HTTP API. An empty list allows all peers. With security.insecure, an empty list allows only
  # `kubectl port-forward`.
  from: []

ingress:
  enabled: false
  class: ""
  host: crema.example
  tlsSecret: crema-ingress
  annotations: {}

# Creates a ServiceMonitor, which needs the Prometheus operator.
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}

# Adds nodes under load; each added node takes over the leadership of a shard. Autoscaling needs a metrics adapter that serves
# crema_cluster_load as a custom metric. With microservices, each microservice gets its own autoscaler, `shards` must be set, and the
# `nodesMax` below applies to the gateways.
autoscaling:
  enabled: false
  nodesMax: 5
  load: 700m             # scale up at this mean CPU use: 700m is 70 % of a node's limit in whole cores, or of the machine without a limit
