# One node. Reachable only by `kubectl port-forward`.
settings:
  security.insecure: true
