# The cafeteria as five microservices and a gateway. Only payment begins with replicas. Reachable only by `kubectl port-forward`.
microservices:
  order: {}
  payment: {nodes: 3}
  sale: {}
  drink: {}
  customercenter: {}
cluster:
  secret: crema-peers
settings:
  security.insecure: true
