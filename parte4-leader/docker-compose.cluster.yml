# The same group on a cluster of three brokers, with quorum queues: one broker may die.
#
#   docker compose -f docker-compose.cluster.yml up
#   docker kill --signal KILL kv4_rabbitmq2
#
# To see what differs from one broker: diff docker-compose.yml docker-compose.cluster.yml

include: [{path: [tools.yml, tools.cluster.yml]}] # the image, and the commands for `docker compose run`

x-node: &node
  image: ordem-parte4
  pull_policy: never # the service `image` builds it from the sources, at each `up`
  user: ordem
  logging: {driver: json-file, options: {max-size: 50m, max-file: "4"}}
  depends_on:
    image: {condition: service_started}
    rabbitmq: {condition: service_healthy}
    rabbitmq2: {condition: service_healthy}
    rabbitmq3: {condition: service_healthy}
  volumes: ["group:/group"]
  healthcheck: {test: "check-health listening $$RPC_PORT", interval: 5s, timeout: 10s, retries: 3}

x-environment: &environment
  MEMBERS: leader,follower1,follower2
  AMQP_URL: amqp://guest:guest@rabbitmq:5672,amqp://guest:guest@rabbitmq2:5672,amqp://guest:guest@rabbitmq3:5672
  AMQP_QUEUE_TYPE: quorum
  LAB_GROUP_DIR: /group # the demo and the judge read a copy of the log there
  NET_FAULTS_FILE: /group/faults.json # the demo makes the network bad through this file
  LOG_LEVEL: ${LOG_LEVEL:-info}
  LANG: ${LANG:-C.UTF-8}
  # A name without a value is passed on from the shell, if it is set there.
  LOG_FORMAT:
  NO_COLOR:
  LAG_MS:
  NET_DELAY_MS:
  NET_LOSS:
  NET_REORDER:
  NET_PARTITION:
  NET_SEED:

x-broker: &broker
  image: docker.io/library/rabbitmq:4.3-management
  extends: {file: ../common/group.yml, service: broker} # adds a health check, and hides its log
  environment:
    # A machine that vanished is given up after two seconds; its consumers count as alive until then.
    RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: >-
      -setcookie ordem -kernel net_setuptime 2
      -rabbit cluster_nodes {[rabbit@rabbitmq,rabbit@rabbitmq2,rabbit@rabbitmq3],disc}
    RABBITMQ_CTL_ERL_ARGS: -setcookie ordem

services:
  kv4_leader:
    <<: *node
    container_name: kv4_leader
    hostname: kv4_leader # followers name it when they refuse a write
    environment:
      <<: *environment
      NODE_ID: leader
      ROLE: leader
      RPC_PORT: 50071
      TARGET: localhost:50071
    ports: ["${PORTS:-500}71:50071", "127.0.0.1:${LOCAL_PORTS:-200}71:50071"]
    volumes: ["group:/group", "leader:/data"]
  kv4_follower1:
    <<: *node
    container_name: kv4_follower1
    environment:
      <<: *environment
      NODE_ID: follower1
      ROLE: follower
      RPC_PORT: 50072
      TARGET: localhost:50072
    ports: ["${PORTS:-500}72:50072", "127.0.0.1:${LOCAL_PORTS:-200}72:50072"]
  kv4_follower2:
    <<: *node
    container_name: kv4_follower2
    environment:
      <<: *environment
      NODE_ID: follower2
      ROLE: follower
      RPC_PORT: 50073
      TARGET: localhost:50073
    ports: ["${PORTS:-500}73:50073", "127.0.0.1:${LOCAL_PORTS:-200}73:50073"]
  rabbitmq:
    <<: *broker
    extends: {file: ../common/group.yml, service: rabbitmq} # the same, with the usual ports
    container_name: kv4_rabbitmq
    hostname: rabbitmq # RabbitMQ stores its data under this name
    ports: ["127.0.0.1:${LOCAL_BROKER_PORT:-5684}:5672", "127.0.0.1:1${LOCAL_BROKER_PORT:-5684}:15672"]
    depends_on: [relay] # also publishes the usual ports 5672 and 15672, if they are free
  rabbitmq2:
    <<: *broker
    container_name: kv4_rabbitmq2
    hostname: rabbitmq2
  rabbitmq3:
    <<: *broker
    container_name: kv4_rabbitmq3
    hostname: rabbitmq3

volumes:
  leader:
