# Three replicas over UDP multicast, on the bridge network of this project.
#
#   docker compose up     here, then in other terminals:
#   docker compose run --rm demo
#   docker compose run --rm prompt node2
#   docker compose run --rm compare
#
# On a bridge, datagrams hardly ever overtake each other. The demo chooses their order. To make typed commands race:
#
#   docker compose exec guide lab lag 3000

include: [tools.yml] # the image, and the commands for `docker compose run`

x-node: &node
  image: ordem-parte1
  pull_policy: never # the service `image` builds it from the sources, at each `up`
  user: ordem
  logging: {driver: json-file, options: {max-size: 50m, max-file: "4"}}
  depends_on: [image]
  volumes: ["group:/group"]
  stdin_open: true
  tty: true
  healthcheck: {test: check-health multicast, interval: 2s, timeout: 10s, retries: 5}

x-environment: &environment
  MEMBERS: node1,node2,node3
  MULTICAST_PORT: ${MULTICAST_PORT:-5007}
  MULTICAST_TTL: ${MULTICAST_TTL:-1}
  LAB_GROUP_DIR: /group # the demo and the judge read a copy of the log there
  NET_FAULTS_FILE: /group/faults.json # the demo makes the network bad through this file
  LOG_LEVEL: ${LOG_LEVEL:-info}
  LANG: ${LANG:-C.UTF-8}
  # A name without a value is passed on from the shell, if it is set there.
  LOG_FORMAT:
  NO_COLOR:
  MULTICAST_GROUP:
  LAG_MS:
  NET_DELAY_MS:
  NET_LOSS:
  NET_REORDER:
  NET_DUPLICATE:
  NET_PARTITION:
  NET_SEED:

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
