# What docker-compose.cluster.yml changes in tools.yml.

services:
  guide:
    command: >-
      guide parte4 leader follower1 follower2
      --compose "docker compose -f docker-compose.cluster.yml"
  demo: &names-this-file
    environment: {LAB_COMPOSE: docker compose -f docker-compose.cluster.yml}
  prompt: *names-this-file
  compare: *names-this-file
