# A cluster over three zones on one machine, with Prometheus on http://localhost:9090.
#
#   deploy/docker/build-image.sh
#   export MILLRACE_CLUSTER_SECRET=$(openssl rand -hex 16)
#   docker compose -f deploy/docker/compose.yaml up -d
#   ./millrace access-key create
#
# Kinesis clients use localhost:4567 (or 4577, 4587). gRPC clients learn the servers' own addresses, 10.74.0.11 to 13,
# which a Linux host reaches; elsewhere run the command line inside:
#   docker compose -f deploy/docker/compose.yaml exec millrace-a millrace cluster status
# Kafka clients use localhost:9092 on this machine, and millrace-a:9092 in containers on the network "cluster".
# The schema registry is at http://localhost:8081, and at http://millrace-a:8081 on that network.
# The servers speak plain text to each other on a network of their own; listen.insecure says so.
version: "3.7"

x-server: &server
  image: ${MILLRACE_IMAGE:-millrace:latest}
  restart: unless-stopped
  read_only: true
  # RocksDB and Netty unpack their native libraries there and load them.
  tmpfs: ["/tmp:exec,mode=1777"]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  stop_grace_period: 45s

x-settings: &settings
  MILLRACE_CLUSTER_NAME: compose
  MILLRACE_CLUSTER_SECRET: ${MILLRACE_CLUSTER_SECRET:?set it to at least 16 characters that only the servers know}
  MILLRACE_CLUSTER_CONTROLLERS: millrace-a@10.74.0.11:7400:7401,millrace-b@10.74.0.12:7400:7401,millrace-c@10.74.0.13:7400:7401
  MILLRACE_LISTEN_INSECURE: "true"
  MILLRACE_KAFKA_PORT: "9092"
  MILLRACE_KAFKA_EXTERNAL_PORT: "9094"
  MILLRACE_REGISTRY_PORT: "8081"
  # Tiered storage, such as records=https://store:9000 (docs/operate/tiers.md). Without it, all records stay on the volumes.
  MILLRACE_TIER_PLACE: ${MILLRACE_TIER_PLACE:-}
  AWS_ACCESS_KEY_ID: ${TIER_ACCESS_KEY_ID:-}
  AWS_SECRET_ACCESS_KEY: ${TIER_SECRET_ACCESS_KEY:-}
  # Clients need an access key. With none and optional, every account of this machine is an administrator.
  MILLRACE_GATEWAY_AUTHENTICATION: ${MILLRACE_GATEWAY_AUTHENTICATION:-required}
  MILLRACE_SECURITY_AUTHENTICATION: ${MILLRACE_SECURITY_AUTHENTICATION:-required}

services:
  millrace-a:
    <<: *server
    environment:
      <<: *settings
      MILLRACE_NODE_ID: millrace-a
      MILLRACE_NODE_ZONE: zone-a
      MILLRACE_LISTEN_ADVERTISED_HOST: 10.74.0.11
      MILLRACE_KAFKA_EXTERNAL_ADDRESS: 127.0.0.1:9092
    volumes: ["data-a:/var/lib/millrace"]
    networks: {cluster: {ipv4_address: 10.74.0.11}}
    ports: ["127.0.0.1:7400:7400", "127.0.0.1:7402:7402", "127.0.0.1:4567:4567", "127.0.0.1:9092:9094", "127.0.0.1:8081:8081"]
  millrace-b:
    <<: *server
    environment:
      <<: *settings
      MILLRACE_NODE_ID: millrace-b
      MILLRACE_NODE_ZONE: zone-b
      MILLRACE_LISTEN_ADVERTISED_HOST: 10.74.0.12
      MILLRACE_KAFKA_EXTERNAL_ADDRESS: 127.0.0.1:9102
    volumes: ["data-b:/var/lib/millrace"]
    networks: {cluster: {ipv4_address: 10.74.0.12}}
    ports: ["127.0.0.1:7410:7400", "127.0.0.1:7412:7402", "127.0.0.1:4577:4567", "127.0.0.1:9102:9094", "127.0.0.1:8091:8081"]
  millrace-c:
    <<: *server
    environment:
      <<: *settings
      MILLRACE_NODE_ID: millrace-c
      MILLRACE_NODE_ZONE: zone-c
      MILLRACE_LISTEN_ADVERTISED_HOST: 10.74.0.13
      MILLRACE_KAFKA_EXTERNAL_ADDRESS: 127.0.0.1:9112
    volumes: ["data-c:/var/lib/millrace"]
    networks: {cluster: {ipv4_address: 10.74.0.13}}
    ports: ["127.0.0.1:7420:7400", "127.0.0.1:7422:7402", "127.0.0.1:4587:4567", "127.0.0.1:9112:9094", "127.0.0.1:8101:8081"]
  # Three more nodes, with --profile six: what "Add nodes" in docs/operate/operate.md does.
  millrace-d:
    <<: *server
    profiles: [six]
    environment:
      <<: *settings
      MILLRACE_ROLES: node,gateway,delivery
      MILLRACE_NODE_ID: millrace-d
      MILLRACE_NODE_ZONE: zone-a
      MILLRACE_LISTEN_ADVERTISED_HOST: 10.74.0.14
      MILLRACE_KAFKA_EXTERNAL_ADDRESS: 127.0.0.1:9122
    volumes: ["data-d:/var/lib/millrace"]
    networks: {cluster: {ipv4_address: 10.74.0.14}}
    ports: ["127.0.0.1:9122:9094"]
  millrace-e:
    <<: *server
    profiles: [six]
    environment:
      <<: *settings
      MILLRACE_ROLES: node,gateway,delivery
      MILLRACE_NODE_ID: millrace-e
      MILLRACE_NODE_ZONE: zone-b
      MILLRACE_LISTEN_ADVERTISED_HOST: 10.74.0.15
      MILLRACE_KAFKA_EXTERNAL_ADDRESS: 127.0.0.1:9132
    volumes: ["data-e:/var/lib/millrace"]
    networks: {cluster: {ipv4_address: 10.74.0.15}}
    ports: ["127.0.0.1:9132:9094"]
  millrace-f:
    <<: *server
    profiles: [six]
    environment:
      <<: *settings
      MILLRACE_ROLES: node,gateway,delivery
      MILLRACE_NODE_ID: millrace-f
      MILLRACE_NODE_ZONE: zone-c
      MILLRACE_LISTEN_ADVERTISED_HOST: 10.74.0.16
      MILLRACE_KAFKA_EXTERNAL_ADDRESS: 127.0.0.1:9142
    volumes: ["data-f:/var/lib/millrace"]
    networks: {cluster: {ipv4_address: 10.74.0.16}}
    ports: ["127.0.0.1:9142:9094"]
  # Run by backup.sh. The command needs the settings of any server.
  backup:
    <<: *server
    profiles: [backup]
    restart: "no"
    command: [cluster, backup, --to, /backups]
    environment:
      <<: *settings
      MILLRACE_NODE_ID: millrace-a
      MILLRACE_LISTEN_ADVERTISED_HOST: 10.74.0.11
      MILLRACE_KAFKA_EXTERNAL_ADDRESS: 127.0.0.1:9092
    # A fixed address, so that it does not take that of a stopped server.
    networks: {cluster: {ipv4_address: 10.74.0.20}}
  prometheus:
    image: prom/prometheus:v3.7.3
    volumes: ["./prometheus.yml:/etc/prometheus/prometheus.yml:ro", "prometheus:/prometheus"]
    ports: ["127.0.0.1:9090:9090"]
    networks: [cluster]

networks:
  cluster:
    ipam:
      config: [{subnet: 10.74.0.0/24}]

volumes:
  data-a: {}
  data-b: {}
  data-c: {}
  data-d: {}
  data-e: {}
  data-f: {}
  prometheus: {}
