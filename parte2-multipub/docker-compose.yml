# Three replicas behind RabbitMQ: many publishers, one queue each, no total order.
#
#   docker compose up     here, then in other terminals:
#   docker compose run --rm demo
#   docker exec -it kv2_node1 parte2 client --target kv2_node1:50051
#
# Where Windows reserves ports from 50051 on, PORTS=400 docker compose up publishes 40051 and so on instead.
# RabbitMQ's own page: http://localhost:15672 (guest, guest), or 15682 if that port is taken.
# The demo delays messages while it runs. To delay them always:
#
#   NET_DELAY_MS=0-300 docker compose up

x-node: &node
  build: &build
    context: ..
    dockerfile: common/Dockerfile
    args:
      PART: parte2
  pull_policy: build # `up` always runs the current code
  user: ordem
  volumes: ["group:/group"]
  logging: # each container keeps its latest 200 MB of log
    driver: json-file
    options: {max-size: 50m, max-file: "4"}
  # No restart policy: a killed container stays down until `docker start`, and a wrong setting is reported once.
  depends_on:
    rabbitmq:
      condition: service_healthy
  healthcheck: # only connects: a request would add a command to the logs
    test: ["CMD-SHELL", "bash -c '</dev/tcp/127.0.0.1/$$RPC_PORT'"]
    interval: 5s
    timeout: 2s
    retries: 3

x-environment: &environment
  MEMBERS: node1,node2,node3
  # Not taken from the shell, whose AMQP_URL names a broker outside this network.
  AMQP_URL: amqp://guest:guest@rabbitmq:5672
  LAB_GROUP_DIR: /group
  NET_FAULTS_FILE: /group/faults.json
  LOG_LEVEL: ${LOG_LEVEL:-info}
  LANG: ${LANG:-C.UTF-8} # the language of messages; logs are always in English
  # A name without a value is passed on from the shell, if it is set there.
  LOG_FORMAT:
  NO_COLOR:
  NET_DELAY_MS:
  NET_LOSS:
  NET_REORDER:
  NET_PARTITION:
  NET_SEED:

x-tool: &tool
  build: *build
  image: ordem-parte2

services:
  rabbitmq:
    extends: {file: ../common/rabbitmq.yml, service: rabbitmq}
    container_name: kv2_rabbitmq
    ports: ["127.0.0.1:5682:5672", "127.0.0.1:15682:15672"]
    depends_on: [relay]
  relay: # adds ports 5672 and 15672, if they are free
    extends: {file: ../common/relay.yml, service: rabbitmq}
    command: ["5672=127.0.0.1:5682", "15672=127.0.0.1:15682"]
  late-relay: # names those that are taken; on Windows and macOS it replaces `relay`
    extends: {file: ../common/relay.yml, service: rabbitmq-late}
    depends_on: [node-relay]
  node-relay: # adds the nodes' RPC_PORTs, if they are free
    extends: {file: ../common/relay.yml, service: parte2}
    depends_on:
      guide:
        condition: service_healthy
  node1:
    <<: *node
    container_name: kv2_node1
    environment:
      <<: *environment
      NODE_ID: node1
      RPC_PORT: 50051
      TARGET: localhost:50051
    ports: ["127.0.0.1:20051:50051"]
  node2:
    <<: *node
    container_name: kv2_node2
    environment:
      <<: *environment
      NODE_ID: node2
      RPC_PORT: 50052
      TARGET: localhost:50052
    ports: ["127.0.0.1:20052:50052"]
  node3:
    <<: *node
    container_name: kv2_node3
    environment:
      <<: *environment
      NODE_ID: node3
      RPC_PORT: 50053
      TARGET: localhost:50053
    ports: ["127.0.0.1:20053:50053"]
  guide: # ends the output of `up` with the commands to type next
    extends: {file: ../common/relay.yml, service: guide}
    <<: *tool
    command: >-
      guide parte2 node1 node2 node3
      --prompt "docker exec -it kv2_node1 parte2 client"
  demo: # racing writes on a bad network: docker compose run --rm demo
    extends: {file: ../common/group.yml, service: demo}
    <<: *tool
    working_dir: /ordem/parte2-multipub
    command: >-
      race parte2 node1 node2 node3 --out ../build/report/parte2
      --target kv2_node1:50051 --target kv2_node2:50052 --target kv2_node3:50053
  compare: # judges the group: docker compose run --rm compare
    extends: {file: ../common/group.yml, service: compare}
    <<: *tool
    working_dir: /ordem/parte2-multipub
  lab: # any lab command: docker compose run --rm lab --help
    extends: {file: ../common/group.yml, service: lab}
    working_dir: /ordem/parte2-multipub
  grade:
    extends: {file: ../common/group.yml, service: grade}
    working_dir: /ordem/parte2-multipub
  shell:
    extends: {file: ../common/group.yml, service: shell}
  page:
    extends: {file: ../common/group.yml, service: page}
  base:
    extends: {file: ../common/group.yml, service: base}

volumes:
  group:
  cache:
  notices:
