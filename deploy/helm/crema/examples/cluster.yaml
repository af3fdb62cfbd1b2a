# Three nodes, which tolerate the loss of one. Reachable only by `kubectl port-forward`.
nodes: 3
cluster:
  secret: crema-peers
settings:
  security.insecure: true
