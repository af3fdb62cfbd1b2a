# All services are reachable only from this machine.
#   docker compose up                      one node, http://127.0.0.1:8080
#   docker compose --profile cluster up    three nodes that serve one system, behind the same address
#   docker compose --profile services up   the cafeteria as five microservices, behind a gateway at the same address, with the UIs below
#   docker compose --profile observe up    one node with UIs for its traces and metrics: docs/how-to/monitor.md
# Run one profile at a time, because they share that address. To stop it, replace `up` with `down`. With the cluster:
#   docker compose kill n1                 the other nodes keep serving
#   docker compose exec n2 crema cluster status
# With the microservices:
#   docker compose kill drink              orders go on, and `docker compose start drink` makes their drinks
#   docker compose exec gateway crema fault add payment --kind slow --delay 3000
# Debian's podman-compose knows no profiles. Name the services: podman-compose up crema, up haproxy, up traced grafana, or
# up gateway order payment sale drink customercenter grafana.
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

x-microservice: &microservice
  <<: *member
  profiles: [services]

services:
  crema: &alone
    <<: *node
    profiles: [default]
    environment: &open
      CREMA_SECURITY__INSECURE: "true" # reachable only from this machine
      CREMA_SECURITY__ALLOWED_HOSTS: crema,traced,n1,n2,n3,haproxy,gateway,order,payment,sale,drink,customercenter # for clients in other containers
    ports: ["127.0.0.1:${CREMA_PORT:-8080}:8080"]
    volumes: ["crema:/data"]

  certificates:
    image: crema
    build: .
    profiles: [cluster, services]
    read_only: true
    command: certs /certificates n1 n2 n3 gateway order payment sale drink customercenter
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

  gateway:
    <<: *microservice
    hostname: gateway
    environment: &gateway
      <<: *open
      CREMA_CLUSTER__CONTEXTS: none
      CREMA_CLUSTER__NODE: gateway
      CREMA_CLUSTER__LISTEN: 0.0.0.0:7000
      CREMA_CLUSTER__ADVERTISE: gateway:7000
      CREMA_CLUSTER__JOIN: gateway:7000,order:7000,payment:7000,sale:7000,drink:7000,customercenter:7000
      CREMA_CLUSTER__AUTHORITY_FILE: /certificates/authority.pem
      CREMA_CLUSTER__CERTIFICATE_FILE: /certificates/gateway.pem
      CREMA_CLUSTER__KEY_FILE: /certificates/gateway-key.pem
      CREMA_FAULTS__ENABLED: "true"
      CREMA_HTTP__MANAGEMENT_TOKEN: ${CREMA_TOKEN:-drill} # fault injection requires one
      CREMA_TOKEN: ${CREMA_TOKEN:-drill} # for commands in the container
      CREMA_TRACE__OTLP__URL: http://jaeger:4318/v1/traces
    ports: ["127.0.0.1:${CREMA_PORT:-8080}:8080"]
    volumes: ["gateway:/data", "certificates:/certificates:ro"]

  order:
    <<: *microservice
    hostname: order
    environment:
      <<: *gateway
      CREMA_CLUSTER__CONTEXTS: order
      CREMA_CLUSTER__NODE: order
      CREMA_CLUSTER__ADVERTISE: order:7000
      CREMA_CLUSTER__CERTIFICATE_FILE: /certificates/order.pem
      CREMA_CLUSTER__KEY_FILE: /certificates/order-key.pem
    volumes: ["order:/data", "certificates:/certificates:ro"]

  payment:
    <<: *microservice
    hostname: payment
    environment:
      <<: *gateway
      CREMA_CLUSTER__CONTEXTS: payment
      CREMA_CLUSTER__NODE: payment
      CREMA_CLUSTER__ADVERTISE: payment:7000
      CREMA_CLUSTER__CERTIFICATE_FILE: /certificates/payment.pem
      CREMA_CLUSTER__KEY_FILE: /certificates/payment-key.pem
    volumes: ["payment:/data", "certificates:/certificates:ro"]

  sale:
    <<: *microservice
    hostname: sale
    environment:
      <<: *gateway
      CREMA_CLUSTER__CONTEXTS: sale
      CREMA_CLUSTER__NODE: sale
      CREMA_CLUSTER__ADVERTISE: sale:7000
      CREMA_CLUSTER__CERTIFICATE_FILE: /certificates/sale.pem
      CREMA_CLUSTER__KEY_FILE: /certificates/sale-key.pem
    volumes: ["sale:/data", "certificates:/certificates:ro"]

  drink:
    <<: *microservice
    hostname: drink
    environment:
      <<: *gateway
      CREMA_CLUSTER__CONTEXTS: drink
      CREMA_CLUSTER__NODE: drink
      CREMA_CLUSTER__ADVERTISE: drink:7000
      CREMA_CLUSTER__CERTIFICATE_FILE: /certificates/drink.pem
      CREMA_CLUSTER__KEY_FILE: /certificates/drink-key.pem
    volumes: ["drink:/data", "certificates:/certificates:ro"]

  customercenter:
    <<: *microservice
    hostname: customercenter
    environment:
      <<: *gateway
      CREMA_CLUSTER__CONTEXTS: customercenter
      CREMA_CLUSTER__NODE: customercenter
      CREMA_CLUSTER__ADVERTISE: customercenter:7000
      CREMA_CLUSTER__CERTIFICATE_FILE: /certificates/customercenter.pem
      CREMA_CLUSTER__KEY_FILE: /certificates/customercenter-key.pem
    volumes: ["customercenter:/data", "certificates:/certificates:ro"]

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
    profiles: [observe, services]
    ports: ["127.0.0.1:${JAEGER_PORT:-16686}:16686"]

  prometheus:
    <<: *confined
    image: prom/prometheus:v3.5.0
    profiles: [observe, services]
    ports: ["127.0.0.1:${PROMETHEUS_PORT:-9090}:9090"]
    volumes:
      - ./deploy/observe/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ./deploy/observe/alerts.yml:/etc/prometheus/alerts.yml:ro

  # Anonymous, read-only access.
  grafana:
    <<: *confined
    image: grafana/grafana:12.4.11
    profiles: [observe, services]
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
  gateway:
  order:
  payment:
  sale:
  drink:
  customercenter:
