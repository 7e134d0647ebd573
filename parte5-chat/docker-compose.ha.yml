# Three servers that share one volume, of which only the leader serves; broker and proxy; a client and two bots.
#
#   docker compose -f docker-compose.ha.yml up     here, then in other terminals:
#   docker compose -f docker-compose.ha.yml run --rm demo
#   docker compose -f docker-compose.ha.yml run --rm client
#   docker stop chat_server1      or the server that leads; then go on typing
#
# `docker attach chat_client` is the prompt of the client that is up already (press Enter to see it); Ctrl-P Ctrl-Q leaves
# it running. The servers' data and the lease are in the volume election-data: `docker compose -f
# docker-compose.ha.yml down -v` deletes the data. To see what differs where each has its own: diff docker-compose.yml
# docker-compose.ha.yml
#
# If one of the ports is taken, PORT_PREFIX=1 publishes 15555 instead of 5555, and so on.

x-process: &process
  build: &build
    context: ..
    dockerfile: common/Dockerfile
    args:
      PART: parte5
  pull_policy: build # `up` always runs the current code
  user: ordem
  volumes: ["group:/group"]
  logging: # each container keeps its latest 200 MB of log
    driver: json-file
    options: {max-size: 50m, max-file: "4"}
  # No restart policy: a killed container stays down until `docker start`, and a wrong setting is reported once.

x-environment: &environment
  SERVERS: server1=server1:5560,server2=server2:5561,server3=server3:5562
  LAB_GROUP_DIR: /group
  NET_FAULTS_FILE: /group/faults.json
  LOG_LEVEL: ${LOG_LEVEL:-info}
  LANG: ${LANG:-C.UTF-8} # the language of messages; logs are always in English
  # A name without a value is passed on from the shell, if it is set there.
  LOG_FORMAT:
  NO_COLOR:

# ---- roles, and the order in which they start ----

x-server: &server
  <<: *process
  command: ["server"]
  healthcheck: &connected # healthy with an established TCP connection (state 01)
    test: ["CMD-SHELL", "cat /proc/net/tcp* | awk '$$4 == \"01\" { connected = 1 } END { exit !connected }'"]
    interval: 2s
    timeout: 2s
    retries: 5
  depends_on:
    broker: &healthy {condition: service_healthy}
    proxy: *healthy

x-server-environment: &server-environment
  <<: *environment
  BROKER: broker:5556
  PROXY: proxy:5557
  JWT_SECRET:
  ACCOUNTS: ${ACCOUNTS:-passwords}
  COORDINATION: lease
  LEASE_MS:
  VOLUME_ID_DIR: /group/volume-id # on another volume than the data, so that the servers notice their loss

x-talker: &talker
  <<: *process
  environment:
    <<: *environment
    LOG_LEVEL: ${LOG_LEVEL:-warning} # at info, the bots would fill the screen
    BROKER: broker:5555
    PROXY: proxy:5558
    ENCODING:
  healthcheck: *connected
  # No depends_on: `docker compose run client` would replace a running broker whose settings differ from those of its shell.

x-tool: &tool
  build: *build
  image: ordem-parte5

services:
  broker: # 5555 for clients, 5556 for servers: those only from this machine
    <<: *process
    container_name: chat_broker
    command: ["broker"]
    environment: {<<: *environment, PORT: 5555}
    ports: ["${PORT_PREFIX:-0}5555:5555", "127.0.0.1:${PORT_PREFIX:-0}5556:5556"]
    healthcheck: &listens
      test: ["CMD-SHELL", "bash -c '</dev/tcp/127.0.0.1/$$PORT'"]
      interval: 2s
      timeout: 2s
      retries: 5
  proxy: # 5557 for servers, 5558 for clients
    <<: *process
    container_name: chat_proxy
    command: ["proxy"]
    environment: {<<: *environment, PORT: 5558}
    ports: ["127.0.0.1:${PORT_PREFIX:-0}5557:5557", "${PORT_PREFIX:-0}5558:5558"]
    healthcheck: *listens
  server1:
    <<: *server
    container_name: chat_server1
    environment: {<<: *server-environment, NODE_ID: server1}
    volumes: ["election-data:/data", "group:/group"]
  server2:
    <<: *server
    container_name: chat_server2
    environment: {<<: *server-environment, NODE_ID: server2}
    volumes: ["election-data:/data", "group:/group"]
  server3:
    <<: *server
    container_name: chat_server3
    environment: {<<: *server-environment, NODE_ID: server3}
    volumes: ["election-data:/data", "group:/group"]
  client:
    <<: *talker
    container_name: chat_client
    command: ["client"]
    attach: false # its prompt takes no input from the terminal of `up`
    stdin_open: true
    tty: true
  bot:
    <<: *talker
    command: ["bot"]
    deploy:
      replicas: 2
  guide: # ends the output of `up` with the commands to type next
    extends: {file: ../common/group.yml, service: guide}
    <<: *tool
    command: >-
      guide parte5-ha broker proxy server1 server2 server3
      --prompt "docker compose -f docker-compose.ha.yml run --rm client"
      --compose "docker compose -f docker-compose.ha.yml"
  demo: # racing writes on a bad network: docker compose run --rm demo
    extends: {file: ../common/group.yml, service: demo}
    <<: *tool
    working_dir: /ordem/parte5-chat
    environment: {BROKER: "broker:5555", PROXY: "proxy:5558", ACCOUNTS: "${ACCOUNTS:-passwords}"}
    command: >-
      race parte5-ha server1 server2 server3 --out ../build/report/parte5-ha
  compare: # judges the group: docker compose run --rm compare
    extends: {file: ../common/group.yml, service: compare}
    <<: *tool
    working_dir: /ordem/parte5-chat
  lab: # any lab command: docker compose run --rm lab --help
    extends: {file: ../common/group.yml, service: lab}
    working_dir: /ordem/parte5-chat
  grade:
    extends: {file: ../common/group.yml, service: grade}
    working_dir: /ordem/parte5-chat
  shell:
    extends: {file: ../common/group.yml, service: shell}
  page:
    extends: {file: ../common/group.yml, service: page}
  base:
    extends: {file: ../common/group.yml, service: base}

volumes:
  group:
  cache:
  election-data:
