# What docker-compose.ha.yml changes in tools.yml.

services:
  guide:
    environment: {ACCOUNTS: "${ACCOUNTS:-passwords}", LAB_COMPOSE: docker compose -f docker-compose.ha.yml}
    command: guide parte5-ha broker proxy server1 server2 server3
  demo:
    environment: {ACCOUNTS: "${ACCOUNTS:-passwords}", LAB_COMPOSE: docker compose -f docker-compose.ha.yml}
    command: race parte5-ha server1 server2 server3 --out ../build/report/parte5-ha
  prompt: &names-this-file
    environment: {LAB_COMPOSE: docker compose -f docker-compose.ha.yml}
  compare: *names-this-file
  reference: # starts nothing; `up` and `down` remove the container that docker-compose.yml has left
    extends: {file: ../common/group.yml, service: base}
