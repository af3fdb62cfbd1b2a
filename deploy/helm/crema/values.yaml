# docs/operate/kubernetes.md explains these values. examples/ has values for one node, a cluster, microservices, and all features.

# cafeteria, rewards, hotel, breakfast or preorder
system: cafeteria

image:
  repository: crema
  tag: ""                # empty: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []

# 1 is a standalone node. 3 nodes tolerate the loss of one, 5 the loss of two.
nodes: 1

# Additional nodes; must be fewer than `nodes`. Changing this does not restart the others. Use this instead of `kubectl scale`.
extraNodes: 0

# The number of shards. 0 gives 24 to a cluster, which serve 3 to 12 nodes, and 1 to each microservice. Only a restore changes the number
# later. A standalone node ignores this value.
shards: 0

# One StatefulSet for each microservice, by its name. List every context, as a name or in `with`. `nodes` and `extraNodes` above then
# count the gateways, and `shards` applies to each microservice.
#   order: {with: [sale]}                    further contexts of this microservice
#   payment: {nodes: 3, extraNodes: 1}       as above, but with any number of additional nodes; default: 1 and 0
#   payment: {nodesMax: 2}                   the limit of its autoscaler; default: one node for each shard
#   drink: {imageTag: 0.1.1}                 default: image.tag
#   loyalty: {spare: 1}                      it was added to the running system, and has taken the first spare microservice
microservices: {}

# How many microservices can be added later. Only a restore changes this number.
spareMicroservices: 1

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

# Kafka's clients in this Kubernetes cluster read the events at RELEASE:9092, with the HTTP API's TLS, keys and network policy
# (docs/kafka.md).
kafka:
  enabled: false

# Volumes have to be disks: network file systems such as NFS are refused. An empty class is the default one.
storage:
  data: {size: 8Gi, class: ""}
  logs: {size: 1Gi, class: ""}

resources:
  requests: {cpu: 250m, memory: 256Mi}
  limits: {memory: 1Gi}

# preferred: nodes share a machine only if necessary. required: they never do.
spread: preferred
nodeSelector: {}
tolerations: []

# An existing service account, such as one with an EKS role for the bucket of backup.url.
serviceAccountName: ""

networkPolicy:
  enabled: true
  # NetworkPolicy peers that may reach the HTTP API. Empty allows all; with security.insecure, only `kubectl port-forward`.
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
# Each microservice gets an autoscaler of its own, which needs `shards`. `nodesMax` then applies to the gateways.
autoscaling:
  enabled: false
  nodesMax: 5
  load: 700m             # scale up at this mean share of a node's cores (its limit in whole cores, else the machine's)
