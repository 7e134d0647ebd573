# RabbitMQ for the compositions of parts 2 to 4.
#
# Nodes reach the broker inside their network. Each part publishes it at ports of its own (Parte 2: 5682 and 15682), and
# relay.yml adds the usual ones.

services:
  rabbitmq:
    image: docker.io/library/rabbitmq:4.3-management
    # Its banner and its log go to a file; only a failed start is printed. With `attach: false` instead, Compose 2.26
    # would nearly always crash at Ctrl-C. The image's entry point, if it has one, selects RabbitMQ's user.
    # Where `late-relay` provides the usual ports, `up rabbitmq` lacks them, so the broker prints the command that has them.
    command:
      - sh
      - -c
      - |
        if [ -n "${OS:+yes}${WSL_DISTRO_NAME:+yes}${__CF_USER_TEXT_ENCODING:+yes}${PUBLISH_RABBITMQ:+yes}" ]; then
          case "${LANG:-C.UTF-8}" in
          pt*) echo "Para ter só o RabbitMQ, nas portas 5672 e 15672:" ;;
          *) echo "To run only RabbitMQ, at ports 5672 and 15672:" ;;
          esac
          echo "  docker compose up --no-deps rabbitmq relay late-relay"
        fi
        exec $$(command -v docker-entrypoint.sh) rabbitmq-server >>/tmp/rabbitmq.log
    hostname: rabbitmq # RabbitMQ stores its data under this name
    init: true # as process 1, a server that is still starting would ignore SIGTERM
    stop_grace_period: 8s
    logging:
      driver: json-file
      options: {max-size: 50m, max-file: "4"}
    # Erlang reserves memory for each file that it may open: 2 GB without a limit.
    ulimits: {nofile: 16384}
    healthcheck: # RabbitMQ listens as the last step of its start, and does not log an empty connection
      test: ["CMD-SHELL", "bash -c '</dev/tcp/127.0.0.1/5672'"]
      interval: 3s
      timeout: 2s
      retries: 3
      start_period: 2m
