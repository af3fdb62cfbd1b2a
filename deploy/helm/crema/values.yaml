# docs/operate/kubernetes.md leads through these. examples/ has values for one node, a cluster, and everything.

# cafeteria, rewards, hotel, breakfast or preorder
system: cafeteria

image:
  repository: crema
  tag: ""                # empty: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []

# One stands alone. Three go on after the loss of one, five after that of two.
nodes: 1

# More nodes, fewer than `nodes`. They come and go without a restart of the others. Use this instead of `kubectl scale`.
extraNodes: 0

# Of a cluster; a node that stands alone has one. Each shard has one leader, so choose at least as many as there will ever be nodes.
# Only a restore changes the number later.
shards: 5

# Settings by their names, as `crema config explain` prints them:
#   payment.bulkhead.callTimeoutMs: 610
settings: {}

# Settings whose value is a file, and the key of a Secret that is put there:
#   security.keysFile: {secret: crema-access, key: tokens.json}
#   http.managementTokenFile: {secret: crema-access, key: management-token}
#   http.certificateFile: {secret: crema-door, key: tls.crt}
#   http.keyFile: {secret: crema-door, key: tls.key}
secretFiles: {}

# Whom Prometheus and `helm test` believe, where the door has TLS and its authority is not a public one:
#   {secret: crema-door, key: ca.crt}
doorAuthority: {}

cluster:
  # A Secret with authority.pem, and for each node NAME.pem and NAME-key.pem, as `crema certs` makes them. More than one node needs it.
  secret: ""

# Kafka's clients in this Kubernetes cluster read the events at RELEASE:9092, with the door's TLS, keys and network policy (docs/kafka.md).
kafka:
  enabled: false

# Volumes have to be disks: network file systems such as NFS are refused. An empty class is the default one.
storage:
  data: {size: 8Gi, class: ""}
  logs: {size: 1Gi, class: ""}

resources:
  requests: {cpu: 250m, memory: 256Mi}
  limits: {memory: 1Gi}

# preferred: nodes share a machine where there is no other. required: they never do.
spread: preferred
nodeSelector: {}
tolerations: []

networkPolicy:
  enabled: true
  # Who may come to the door, as peers of a NetworkPolicy. Empty: everybody; with security.insecure nobody but `kubectl port-forward`.
  from: []

ingress:
  enabled: false
  class: ""
  host: crema.example
  tlsSecret: crema-ingress
  annotations: {}

# Needs the Prometheus operator.
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}

# An added node takes over the leadership of a shard. Needs an adapter that serves crema_cluster_load as a custom metric.
autoscaling:
  enabled: false
  nodesMax: 5
  load: 700m             # mean share of a node's cores (its limit in whole cores, else the machine's) from which on one is added
