# A leader and two followers, on RabbitMQ: total order with fewer messages.
#
#   docker compose up     here, then in other terminals:
#   docker compose run --rm demo
#   docker exec -it kv4_leader parte4 client --target kv4_leader:50071
#   docker exec -it kv4_follower1 parte4 client --target kv4_follower1:50072
#
# Where Windows reserves ports from 50071 on, PORTS=400 docker compose up publishes 40071 and so on instead.
# RabbitMQ's own page: http://localhost:15672 (guest, guest), or 15684 if that port is taken.
# The leader's log is in a volume: `docker compose down -v`
# deletes the data.

x-node: &node
  build: &build
    context: ..
    dockerfile: common/Dockerfile
    args:
      PART: parte4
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
  MEMBERS: leader,follower1,follower2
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
  image: ordem-parte4

services:
  rabbitmq:
    extends: {file: ../common/rabbitmq.yml, service: rabbitmq}
    container_name: kv4_rabbitmq
    ports: ["127.0.0.1:5684:5672", "127.0.0.1:15684:15672"]
    depends_on: [relay]
  relay: # adds ports 5672 and 15672, if they are free
    extends: {file: ../common/relay.yml, service: rabbitmq}
    command: ["5672=127.0.0.1:5684", "15672=127.0.0.1:15684"]
  late-relay: # names those that are taken; on Windows and macOS it replaces `relay`
    extends: {file: ../common/relay.yml, service: rabbitmq-late}
    depends_on: [node-relay]
  node-relay: # adds the nodes' RPC_PORTs, if they are free
    extends: {file: ../common/relay.yml, service: parte4}
    depends_on:
      guide:
        condition: service_healthy
  kv4_leader:
    <<: *node
    container_name: kv4_leader
    environment:
      <<: *environment
      NODE_ID: leader
      RPC_PORT: 50071
      TARGET: localhost:50071
      ROLE: leader
    ports: ["127.0.0.1:20071:50071"]
    volumes: ["leader:/data", "group:/group"]
  kv4_follower1:
    <<: *node
    container_name: kv4_follower1
    environment:
      <<: *environment
      NODE_ID: follower1
      RPC_PORT: 50072
      TARGET: localhost:50072
      ROLE: follower
    ports: ["127.0.0.1:20072:50072"]
  kv4_follower2:
    <<: *node
    container_name: kv4_follower2
    environment:
      <<: *environment
      NODE_ID: follower2
      RPC_PORT: 50073
      TARGET: localhost:50073
      ROLE: follower
    ports: ["127.0.0.1:20073:50073"]
  guide: # ends the output of `up` with the commands to type next
    extends: {file: ../common/relay.yml, service: guide}
    <<: *tool
    command: >-
      guide parte4 leader follower1 follower2
      --prompt "docker exec -it kv4_leader parte4 client"
  demo: # racing writes on a bad network: docker compose run --rm demo
    extends: {file: ../common/group.yml, service: demo}
    <<: *tool
    working_dir: /ordem/parte4-leader
    command: >-
      race parte4 leader follower1 follower2 --out ../build/report/parte4
      --target kv4_leader:50071
  compare: # judges the group: docker compose run --rm compare
    extends: {file: ../common/group.yml, service: compare}
    <<: *tool
    working_dir: /ordem/parte4-leader
  lab: # any lab command: docker compose run --rm lab --help
    extends: {file: ../common/group.yml, service: lab}
    working_dir: /ordem/parte4-leader
  grade:
    extends: {file: ../common/group.yml, service: grade}
    working_dir: /ordem/parte4-leader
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
  leader:
