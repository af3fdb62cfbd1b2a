# The cafeteria as five microservices and a gateway. Only payment begins with replicas. Reachable only by `kubectl port-forward`.
microservices:
  order: {}
  payment: {nodes: 3}
  sale: {}
  drink: {}
  customercenter: {}
# Each microservice can spread over three nodes. Without it, each has one shard, which costs less and gives its rows the ids 1, 2, 3.
shards: 3
cluster:
  secret: crema-peers
settings:
  security.insecure: true
