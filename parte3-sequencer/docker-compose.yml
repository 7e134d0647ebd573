# Three replicas behind a sequencer, on RabbitMQ: total order.
#
#   docker compose up     here, then in other terminals:
#   docker compose run --rm demo
#   docker exec -it kv3_node1 parte3 client --target kv3_node1:50081
#   docker kill --signal KILL kv3_sequencer && docker start kv3_sequencer
#
# Where Windows reserves ports from 50081 on, PORTS=400 docker compose up publishes 40081 and so on instead.
# RabbitMQ's own page: http://localhost:15672 (guest, guest), or 15683 if that port is taken.

x-node: &node
  build: &build
    context: ..
    dockerfile: common/Dockerfile
    args:
      PART: parte3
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
  image: ordem-parte3

services:
  rabbitmq:
    extends: {file: ../common/rabbitmq.yml, service: rabbitmq}
    container_name: kv3_rabbitmq
    ports: ["127.0.0.1:5683:5672", "127.0.0.1:15683:15672"]
    depends_on: [relay]
  relay: # adds ports 5672 and 15672, if they are free
    extends: {file: ../common/relay.yml, service: rabbitmq}
    command: ["5672=127.0.0.1:5683", "15672=127.0.0.1:15683"]
  late-relay: # names those that are taken; on Windows and macOS it replaces `relay`
    extends: {file: ../common/relay.yml, service: rabbitmq-late}
    depends_on: [node-relay]
  node-relay: # adds the nodes' RPC_PORTs, if they are free
    extends: {file: ../common/relay.yml, service: parte3}
    depends_on:
      guide:
        condition: service_healthy
  sequencer:
    <<: *node
    container_name: kv3_sequencer
    command: ["sequencer"]
    environment:
      <<: *environment
      NODE_ID: sequencer
    healthcheck: # healthy once its connection to the broker is established (state 01)
      test: ["CMD-SHELL", "cat /proc/net/tcp* | awk '$$4 == \"01\" { connected = 1 } END { exit !connected }'"]
      interval: 5s
      timeout: 2s
      retries: 3
  node1:
    <<: *node
    container_name: kv3_node1
    environment:
      <<: *environment
      NODE_ID: node1
      RPC_PORT: 50081
      TARGET: localhost:50081
    ports: ["127.0.0.1:20081:50081"]
  node2:
    <<: *node
    container_name: kv3_node2
    environment:
      <<: *environment
      NODE_ID: node2
      RPC_PORT: 50082
      TARGET: localhost:50082
    ports: ["127.0.0.1:20082:50082"]
  node3:
    <<: *node
    container_name: kv3_node3
    environment:
      <<: *environment
      NODE_ID: node3
      RPC_PORT: 50083
      TARGET: localhost:50083
    ports: ["127.0.0.1:20083:50083"]
  guide: # ends the output of `up` with the commands to type next
    extends: {file: ../common/relay.yml, service: guide}
    <<: *tool
    command: >-
      guide parte3 sequencer node1 node2 node3
      --prompt "docker exec -it kv3_node1 parte3 client"
  demo: # racing writes on a bad network: docker compose run --rm demo
    extends: {file: ../common/group.yml, service: demo}
    <<: *tool
    working_dir: /ordem/parte3-sequencer
    command: >-
      race parte3 node1 node2 node3 --out ../build/report/parte3
      --target kv3_node1:50081 --target kv3_node2:50082 --target kv3_node3:50083
  compare: # judges the group: docker compose run --rm compare
    extends: {file: ../common/group.yml, service: compare}
    <<: *tool
    working_dir: /ordem/parte3-sequencer
  lab: # any lab command: docker compose run --rm lab --help
    extends: {file: ../common/group.yml, service: lab}
    working_dir: /ordem/parte3-sequencer
  grade:
    extends: {file: ../common/group.yml, service: grade}
    working_dir: /ordem/parte3-sequencer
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
