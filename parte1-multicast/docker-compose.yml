# Three replicas over UDP multicast, on the bridge network of this project.
#
#   docker compose up     here, then in other terminals:
#   docker compose run --rm demo
#   docker compose run --rm prompt node2
#
# On a bridge, datagrams hardly ever overtake each other. The demo delays them while it runs. To delay them always:
#
#   NET_DELAY_MS=0-300 docker compose up

x-node: &node
  build: &build
    context: ..
    dockerfile: common/Dockerfile
    args:
      PART: parte1
  pull_policy: build # `up` always runs the current code
  user: ordem
  volumes: ["group:/group"]
  stdin_open: true
  tty: true
  logging: # each container keeps its latest 200 MB of log
    driver: json-file
    options: {max-size: 50m, max-file: "4"}
  healthcheck: # has the node joined its group? The kernel lists groups in hexadecimal, the last byte first
    test:
      - CMD-SHELL
      - >-
        awk -v group="$${MULTICAST_GROUP:-239.0.0.1}" '
        BEGIN { split(group, byte, "."); wanted = sprintf("%02X%02X%02X%02X", byte[4], byte[3], byte[2], byte[1]) }
        $$1 == wanted { joined = 1 }
        END { exit !joined }' /proc/net/igmp
    interval: 2s
    timeout: 2s
    retries: 5

x-environment: &environment
  MEMBERS: node1,node2,node3
  MULTICAST_GROUP:
  MULTICAST_PORT: ${MULTICAST_PORT:-5007}
  MULTICAST_TTL: ${MULTICAST_TTL:-1}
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
  NET_DUPLICATE:
  NET_PARTITION:
  NET_SEED:

x-tool: &tool
  build: *build
  image: ordem-parte1

services:
  node1:
    <<: *node
    container_name: kv_node1
    environment:
      <<: *environment
      NODE_ID: node1
      PROMPT_FIFO: /group/node1.fifo
  node2:
    <<: *node
    container_name: kv_node2
    environment:
      <<: *environment
      NODE_ID: node2
      PROMPT_FIFO: /group/node2.fifo
  node3:
    <<: *node
    container_name: kv_node3
    environment:
      <<: *environment
      NODE_ID: node3
      PROMPT_FIFO: /group/node3.fifo
  guide: # ends the output of `up` with the commands to type next
    extends: {file: ../common/group.yml, service: guide}
    <<: *tool
    command: >-
      guide parte1 node1 node2 node3
      --prompt "docker compose run --rm prompt"
  demo: # racing writes on a bad network: docker compose run --rm demo
    extends: {file: ../common/group.yml, service: demo}
    <<: *tool
    working_dir: /ordem/parte1-multicast
    command: >-
      race parte1 node1 node2 node3 --out ../build/report/parte1
      --target /group/node1.fifo --target /group/node2.fifo --target /group/node3.fifo
  prompt: # types at a node, by default node1: docker compose run --rm prompt node2
    extends: {file: ../common/group.yml, service: demo}
    <<: *tool
    entrypoint: [sh, /usr/local/bin/as-owner, lab, prompt]
  compare: # judges the group: docker compose run --rm compare
    extends: {file: ../common/group.yml, service: compare}
    <<: *tool
    working_dir: /ordem/parte1-multicast
  lab: # any lab command: docker compose run --rm lab --help
    extends: {file: ../common/group.yml, service: lab}
    working_dir: /ordem/parte1-multicast
  grade:
    extends: {file: ../common/group.yml, service: grade}
    working_dir: /ordem/parte1-multicast
  shell:
    extends: {file: ../common/group.yml, service: shell}
  page:
    extends: {file: ../common/group.yml, service: page}
  base:
    extends: {file: ../common/group.yml, service: base}

volumes:
  group:
  cache:
