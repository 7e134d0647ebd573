# The usual ports of parts 2 to 4 on the host: RabbitMQ's 5672 and 15672, and the nodes' ports from 50051 on.
#
# A container does not start if a port that it publishes is taken, and these ports often are: by another RabbitMQ, or
# by an outgoing connection, to which Linux gives any port above 32767. So the members publish rarer ports, and relays
# add the usual ones.
#
# A relay has two forms:
# - It listens in the host's network, and reports each port that is taken. Docker Desktop and rootless Docker do not
#   give access to that network.
# - It publishes its ports (the services that end in -yes). If one is taken, `up` ends with Docker's error, and the
#   services that have not started yet stay down. So this form starts after the guide has printed its commands.
#
# `node-relay` adds the nodes' ports, in either form. RabbitMQ's ports have a service for each form:
# - `relay` has the first. The broker depends on it, so that `docker compose up rabbitmq` also provides the usual ports.
# - `late-relay` has the second. Where `relay` runs instead, `late-relay` prints that relay's notices below the guide's
#   commands, because the nodes' logs would push them off the screen.
#
# Compose cannot ask which engine it uses, so variables select the second form. Windows, WSL and macOS each set one.
# Every login session of Linux sets XDG_RUNTIME_DIR, which rootless Docker and Docker Desktop need there: the nodes'
# ports then work with every engine. RabbitMQ's ports are taken too often for that, and need PUBLISH_RABBITMQ=yes.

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
      LAB_PUBLISHES_LAST: ${OS:+yes}${WSL_DISTRO_NAME:+yes}${__CF_USER_TEXT_ENCODING:+yes}${XDG_RUNTIME_DIR:+yes}${DOCKER_HOST:+yes}${PUBLISH_RABBITMQ:+yes}
    tmpfs: [/tmp] # a restart removes the mark
    # The check waits for the mark, so that the relays start at once. Until they have, Ctrl-C can leave containers running.
    healthcheck:
      test: ["CMD-SHELL", "until test -e /tmp/spoken; do sleep 0.1; done"]
      interval: 2s
      timeout: 5m
      start_period: 5m

  # A part's command has the routes to its own ports.
  rabbitmq:
    extends:
      service: rabbitmq-relay${OS:+-yes}${WSL_DISTRO_NAME:+-yes}${__CF_USER_TEXT_ENCODING:+-yes}${PUBLISH_RABBITMQ:+-yes}
  rabbitmq-relay:
    <<: *on-host
    entrypoint: [sh, -c, 'exec sh /usr/local/bin/relay --broker "$$@" >/tmp/notices', relay]
    volumes: ["notices:/tmp"]
  rabbitmq-relay-yes: &unused
    <<: *relay
    deploy: {replicas: 0}
  rabbitmq-relay-yes-yes: *unused
  rabbitmq-relay-yes-yes-yes: *unused

  rabbitmq-late:
    extends:
      service: late-relay${OS:+-yes}${WSL_DISTRO_NAME:+-yes}${__CF_USER_TEXT_ENCODING:+-yes}${PUBLISH_RABBITMQ:+-yes}
  late-relay:
    <<: *relay
    entrypoint: [sh, -c, "trap 'exit 0' TERM; tail -F /tmp/notices 2>/dev/null & wait"]
    network_mode: none
    volumes: ["notices:/tmp"]
  late-relay-yes: &rabbitmq
    <<: *relay
    command: [5672=rabbitmq:5672, 15672=rabbitmq:15672]
    ports: ["5672:5672", "15672:15672"]
  late-relay-yes-yes: *rabbitmq
  late-relay-yes-yes-yes: *rabbitmq

  parte2:
    extends:
      service: parte2-relay${OS:+-yes}${WSL_DISTRO_NAME:+-yes}${__CF_USER_TEXT_ENCODING:+-yes}${XDG_RUNTIME_DIR:+-yes}${DOCKER_HOST:+-yes}
  parte2-relay:
    <<: *on-host
    command: ["${PORTS:-500}51=127.0.0.1:20051", "${PORTS:-500}52=127.0.0.1:20052", "${PORTS:-500}53=127.0.0.1:20053"]
  parte2-relay-yes: &parte2
    <<: *relay
    command: [50051=node1:50051, 50052=node2:50052, 50053=node3:50053]
    ports: ["${PORTS:-500}51:50051", "${PORTS:-500}52:50052", "${PORTS:-500}53:50053"]
  parte2-relay-yes-yes: *parte2
  parte2-relay-yes-yes-yes: *parte2
  parte2-relay-yes-yes-yes-yes: *parte2

  parte3:
    extends:
      service: parte3-relay${OS:+-yes}${WSL_DISTRO_NAME:+-yes}${__CF_USER_TEXT_ENCODING:+-yes}${XDG_RUNTIME_DIR:+-yes}${DOCKER_HOST:+-yes}
  parte3-relay:
    <<: *on-host
    command: ["${PORTS:-500}81=127.0.0.1:20081", "${PORTS:-500}82=127.0.0.1:20082", "${PORTS:-500}83=127.0.0.1:20083"]
  parte3-relay-yes: &parte3
    <<: *relay
    command: [50081=node1:50081, 50082=node2:50082, 50083=node3:50083]
    ports: ["${PORTS:-500}81:50081", "${PORTS:-500}82:50082", "${PORTS:-500}83:50083"]
  parte3-relay-yes-yes: *parte3
  parte3-relay-yes-yes-yes: *parte3
  parte3-relay-yes-yes-yes-yes: *parte3

  parte4:
    extends:
      service: parte4-relay${OS:+-yes}${WSL_DISTRO_NAME:+-yes}${__CF_USER_TEXT_ENCODING:+-yes}${XDG_RUNTIME_DIR:+-yes}${DOCKER_HOST:+-yes}
  parte4-relay:
    <<: *on-host
    command: ["${PORTS:-500}71=127.0.0.1:20071", "${PORTS:-500}72=127.0.0.1:20072", "${PORTS:-500}73=127.0.0.1:20073"]
  parte4-relay-yes: &parte4
    <<: *relay
    command: [50071=kv4_leader:50071, 50072=kv4_follower1:50072, 50073=kv4_follower2:50073]
    ports: ["${PORTS:-500}71:50071", "${PORTS:-500}72:50072", "${PORTS:-500}73:50073"]
  parte4-relay-yes-yes: *parte4
  parte4-relay-yes-yes-yes: *parte4
  parte4-relay-yes-yes-yes-yes: *parte4
