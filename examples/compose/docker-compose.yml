# Type `docker compose up --build`, and in another terminal `docker compose attach ana`.
services:
  rabbitmq:
    image: docker.io/library/rabbitmq:4.3-management
    ulimits: {nofile: 16384} # without a limit, Erlang may reserve 2 GB
    healthcheck: # the programs connect only once, so they wait for this
      test: ["CMD", "bash", "-c", "</dev/tcp/127.0.0.1/5672"]
      interval: 3s
      start_period: 5m

  sequencer:
    build: {context: ../.., dockerfile: examples/compose/Dockerfile}
    command: ./short sequencer
    environment: {NODE_ID: sequencer, AMQP_URL: "amqp://guest:guest@rabbitmq"}
    depends_on: {rabbitmq: {condition: service_healthy}}

  ana:
    build: {context: ../.., dockerfile: examples/compose/Dockerfile}
    environment: {NODE_ID: ana, AMQP_URL: "amqp://guest:guest@rabbitmq", LAG_MS: 3000}
    depends_on: [sequencer]
    stdin_open: true # a node reads commands from its terminal
    tty: true

  bia:
    build: {context: ../.., dockerfile: examples/compose/Dockerfile}
    environment: {NODE_ID: bia, AMQP_URL: "amqp://guest:guest@rabbitmq", LAG_MS: 3000}
    depends_on: [sequencer]
    stdin_open: true
    tty: true
