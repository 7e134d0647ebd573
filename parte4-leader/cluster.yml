# docker-compose.cluster.yml applies these changes to docker-compose.yml.

x-node: &node
  depends_on:
    rabbitmq2: {condition: service_healthy}
    rabbitmq3: {condition: service_healthy}
  environment:
    AMQP_URL: amqp://guest:guest@rabbitmq:5672,amqp://guest:guest@rabbitmq2:5672,amqp://guest:guest@rabbitmq3:5672
    AMQP_QUEUE_TYPE: quorum

x-broker-environment: &broker-environment
  # The first broker keeps its volume when it replaces the single one. Neither can start on the other's data.
  RABBITMQ_MNESIA_BASE: /var/lib/rabbitmq/cluster
  # A machine that vanished is given up after two seconds; its consumers count as alive until then.
  RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: >-
    -setcookie ordem -kernel net_setuptime 2
    -rabbit cluster_nodes {[rabbit@rabbitmq,rabbit@rabbitmq2,rabbit@rabbitmq3],disc}
  RABBITMQ_CTL_ERL_ARGS: -setcookie ordem

x-further-broker: &further-broker
  extends: {file: ../common/group.yml, service: broker} # RabbitMQ's image, with a health check
  environment: *broker-environment

x-tool: &tool # the commands that it suggests must name this project's file
  environment: {LAB_COMPOSE: docker compose -f docker-compose.cluster.yml}

services:
  kv4_leader: *node
  kv4_follower1: *node
  kv4_follower2: *node
  rabbitmq:
    environment: *broker-environment
  rabbitmq2:
    <<: *further-broker
    container_name: kv4_rabbitmq2
    hostname: rabbitmq2
  rabbitmq3:
    <<: *further-broker
    container_name: kv4_rabbitmq3
    hostname: rabbitmq3

  guide: *tool
  demo: *tool
  prompt: *tool
  compare: *tool
