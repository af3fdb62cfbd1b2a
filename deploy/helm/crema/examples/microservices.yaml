# The cafeteria as five microservices and a gateway. Only payment has replicas. Reachable only by `kubectl port-forward`.
microservices:
  order: {}
  payment: {nodes: 3}
  sale: {}
  drink: {}
  customercenter: {}
shards: 4
cluster:
  secret: crema-peers
settings:
  security.insecure: true
