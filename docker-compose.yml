# All services are reachable only from this machine.
#   docker compose up                      one node, http://127.0.0.1:8080
#   docker compose --profile cluster up    three nodes that serve one system, behind the same address
#   docker compose --profile observe up    one node with UIs for its traces and metrics: docs/observe.md
# Run one profile at a time, because they share that address. To stop it, replace `up` with `down`. With the cluster:
#   docker compose kill n1                 the other nodes keep serving
#   docker compose exec n2 crema cluster status
# Debian's podman-compose knows no profiles. Name the services: podman-compose up crema, up haproxy, or up traced grafana.
x-confined: &confined
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped

x-node: &node
  <<: *confined
  image: crema
  build: .
  read_only: true
  stop_grace_period: 40s

x-member: &member
  <<: *node
  profiles: [cluster]
  depends_on:
    certificates:
      condition: service_completed_successfully

services:
  crema: &alone
    <<: *node
    profiles: [default]
    environment: &open
      CREMA_SECURITY__INSECURE: "true" # reachable only from this machine
      CREMA_SECURITY__ALLOWED_HOSTS: crema,traced,n1,n2,n3,haproxy # for clients in other containers
    ports: ["127.0.0.1:${CREMA_PORT:-8080}:8080"]
    volumes: ["crema:/data"]

  certificates:
    image: crema
    build: .
    profiles: [cluster]
    read_only: true
    command: certs /certificates n1 n2 n3
    volumes: ["certificates:/certificates"]

  n1:
    <<: *member
    hostname: n1
    environment: &n1
      <<: *open
      CREMA_CLUSTER__NODE: n1
      CREMA_CLUSTER__LISTEN: 0.0.0.0:7000
      CREMA_CLUSTER__ADVERTISE: n1:7000
      CREMA_CLUSTER__JOIN: n1:7000,n2:7000,n3:7000
      CREMA_CLUSTER__SHARDS: "24" # serves 3 to 12 nodes; only a restore changes the number
      CREMA_CLUSTER__AUTHORITY_FILE: /certificates/authority.pem
      CREMA_CLUSTER__CERTIFICATE_FILE: /certificates/n1.pem
      CREMA_CLUSTER__KEY_FILE: /certificates/n1-key.pem
      CREMA_TRACE__OTLP__URL: # inherited from the shell
    volumes: ["n1:/data", "certificates:/certificates:ro"]

  n2:
    <<: *member
    hostname: n2
    environment:
      <<: *n1
      CREMA_CLUSTER__NODE: n2
      CREMA_CLUSTER__ADVERTISE: n2:7000
      CREMA_CLUSTER__CERTIFICATE_FILE: /certificates/n2.pem
      CREMA_CLUSTER__KEY_FILE: /certificates/n2-key.pem
    volumes: ["n2:/data", "certificates:/certificates:ro"]

  n3:
    <<: *member
    hostname: n3
    environment:
      <<: *n1
      CREMA_CLUSTER__NODE: n3
      CREMA_CLUSTER__ADVERTISE: n3:7000
      CREMA_CLUSTER__CERTIFICATE_FILE: /certificates/n3.pem
      CREMA_CLUSTER__KEY_FILE: /certificates/n3-key.pem
    volumes: ["n3:/data", "certificates:/certificates:ro"]

  haproxy:
    image: haproxy:2.6
    profiles: [cluster]
    ports: ["127.0.0.1:${CREMA_PORT:-8080}:8080"]
    environment:
      CREMA_LISTEN: ":8080"
      CREMA_N1: n1:8080
      CREMA_N2: n2:8080
      CREMA_N3: n3:8080
    volumes: ["./deploy/haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro"]
    depends_on: [n1, n2, n3]
    restart: unless-stopped

  traced:
    <<: *alone
    profiles: [observe]
    environment:
      <<: *open
      CREMA_TRACE__OTLP__URL: http://jaeger:4318/v1/traces

  # An OpenTelemetry collector that also stores traces in memory and displays them.
  jaeger:
    <<: *confined
    image: jaegertracing/jaeger:2.13.0
    profiles: [observe]
    ports: ["127.0.0.1:${JAEGER_PORT:-16686}:16686"]

  prometheus:
    <<: *confined
    image: prom/prometheus:v3.5.0
    profiles: [observe]
    ports: ["127.0.0.1:${PROMETHEUS_PORT:-9090}:9090"]
    volumes:
      - ./deploy/observe/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ./deploy/observe/alerts.yml:/etc/prometheus/alerts.yml:ro

  # Anonymous, read-only access.
  grafana:
    <<: *confined
    image: grafana/grafana:12.4.11
    profiles: [observe]
    ports: ["127.0.0.1:${GRAFANA_PORT:-3000}:3000"]
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_BASIC_ENABLED: "false"
      GF_AUTH_DISABLE_LOGIN_FORM: "true"
      GF_USERS_VIEWERS_CAN_EDIT: "true" # enables "Explore", without permission to save
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/overview.json
    volumes:
      - ./deploy/observe/grafana/datasources.yml:/etc/grafana/provisioning/datasources/crema.yml:ro
      - ./deploy/observe/grafana/dashboards.yml:/etc/grafana/provisioning/dashboards/crema.yml:ro
      - ./deploy/observe/dashboards:/etc/grafana/dashboards:ro
    depends_on: [prometheus, jaeger]

volumes:
  certificates:
  crema:
  n1:
  n2:
  n3:
