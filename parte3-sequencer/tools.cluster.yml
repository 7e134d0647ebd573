# What docker-compose.cluster.yml changes in tools.yml.

services:
  guide:
    command: >-
      guide parte3 sequencer node1 node2 node3
      --compose "docker compose -f docker-compose.cluster.yml"
  demo: &names-this-file
    environment: {LAB_COMPOSE: docker compose -f docker-compose.cluster.yml}
  prompt: *names-this-file
  compare: *names-this-file
