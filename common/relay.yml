# The usual ports of parts 2 to 4 on the host: RabbitMQ's 5672 and 15672, and the nodes' ports from 50051 on.
#
# A container does not start if a port that it publishes is taken, and these ports often are: by another RabbitMQ, or
# by an outgoing connection, to which Linux gives any port above 32767. So the members publish rarer ports, and the
# service `relay` adds the usual ones. It starts after the guide has printed its commands.
#
# - On Linux it listens in the host's network, and reports each port that is taken.
# - With Docker Desktop (Windows, WSL, macOS) or rootless Docker, it cannot reach that network, and publishes the ports.
#   If one is taken, `up` ends with Docker's error, and the group keeps running. The variables in the name of the
#   extended service select this form; PUBLISH_RABBITMQ=yes selects it anywhere.

x-relay: &relay # each argument is PORT=HOST:PORT
  build: {context: .., dockerfile: common/Dockerfile, target: relay}
  init: true
  environment:
    LANG: ${LANG:-C.UTF-8}
  entrypoint: [sh, /usr/local/bin/relay]

x-on-host: &on-host
  <<: *relay
  network_mode: host

services:
  guide:
    extends: {file: group.yml, service: guide}
    environment:
      LAB_GUIDE_MARK: /tmp/spoken
      LAB_PUBLISHES_LAST: ${OS:+yes}${WSL_DISTRO_NAME:+yes}${__CF_USER_TEXT_ENCODING:+yes}${DOCKER_HOST:+yes}${PUBLISH_RABBITMQ:+yes}
    tmpfs: [/tmp] # a restart removes the mark
    healthcheck:
      test: ["CMD-SHELL", "test -e /tmp/spoken"]
      interval: 2s
      timeout: 2s
      start_period: 5m

  parte2:
    extends:
      service: parte2-relay${OS:+-yes}${WSL_DISTRO_NAME:+-yes}${__CF_USER_TEXT_ENCODING:+-yes}${DOCKER_HOST:+-yes}${PUBLISH_RABBITMQ:+-yes}
  parte2-relay:
    <<: *on-host
    command: [5672=127.0.0.1:5682, 15672=127.0.0.1:15682,
      "${PORTS:-500}51=127.0.0.1:20051", "${PORTS:-500}52=127.0.0.1:20052", "${PORTS:-500}53=127.0.0.1:20053"]
  parte2-relay-yes: &parte2
    <<: *relay
    command: [5672=rabbitmq:5672, 15672=rabbitmq:15672,
      50051=node1:50051, 50052=node2:50052, 50053=node3:50053]
    ports: ["5672:5672", "15672:15672",
      "${PORTS:-500}51:50051", "${PORTS:-500}52:50052", "${PORTS:-500}53:50053"]
  parte2-relay-yes-yes: *parte2
  parte2-relay-yes-yes-yes: *parte2

  parte3:
    extends:
      service: parte3-relay${OS:+-yes}${WSL_DISTRO_NAME:+-yes}${__CF_USER_TEXT_ENCODING:+-yes}${DOCKER_HOST:+-yes}${PUBLISH_RABBITMQ:+-yes}
  parte3-relay:
    <<: *on-host
    command: [5672=127.0.0.1:5683, 15672=127.0.0.1:15683,
      "${PORTS:-500}81=127.0.0.1:20081", "${PORTS:-500}82=127.0.0.1:20082", "${PORTS:-500}83=127.0.0.1:20083"]
  parte3-relay-yes: &parte3
    <<: *relay
    command: [5672=rabbitmq:5672, 15672=rabbitmq:15672,
      50081=node1:50081, 50082=node2:50082, 50083=node3:50083]
    ports: ["5672:5672", "15672:15672",
      "${PORTS:-500}81:50081", "${PORTS:-500}82:50082", "${PORTS:-500}83:50083"]
  parte3-relay-yes-yes: *parte3
  parte3-relay-yes-yes-yes: *parte3

  parte4:
    extends:
      service: parte4-relay${OS:+-yes}${WSL_DISTRO_NAME:+-yes}${__CF_USER_TEXT_ENCODING:+-yes}${DOCKER_HOST:+-yes}${PUBLISH_RABBITMQ:+-yes}
  parte4-relay:
    <<: *on-host
    command: [5672=127.0.0.1:5684, 15672=127.0.0.1:15684,
      "${PORTS:-500}71=127.0.0.1:20071", "${PORTS:-500}72=127.0.0.1:20072", "${PORTS:-500}73=127.0.0.1:20073"]
  parte4-relay-yes: &parte4
    <<: *relay
    command: [5672=rabbitmq:5672, 15672=rabbitmq:15672,
      50071=kv4_leader:50071, 50072=kv4_follower1:50072, 50073=kv4_follower2:50073]
    ports: ["5672:5672", "15672:15672",
      "${PORTS:-500}71:50071", "${PORTS:-500}72:50072", "${PORTS:-500}73:50073"]
  parte4-relay-yes-yes: *parte4
  parte4-relay-yes-yes-yes: *parte4
