# The services that every part's composition has besides its members. Each composition adds its PART and its
# members' names.
#
# Members and these services share the volume `group` (common/group_folder.h). The members log into it, and read
# the state of the bad network from it. No service needs Docker's socket.

x-tool: &tool
  build: {context: .., dockerfile: common/Dockerfile}
  logging:
    driver: json-file
    options: {max-size: 50m, max-file: "4"}
  environment:
    PART: lab
    LAB_GROUP_DIR: /group
    LANG: ${LANG:-C.UTF-8}
    NO_COLOR:

# `docker compose run` starts these in the image that `up` has built for the guide, so it builds nothing. They
# run as the owner of the clone, and relative paths mean the same as on the host.
x-on-request: &on-request
  <<: *tool
  profiles: [lab] # not started by `up`
  pull_policy: never
  volumes: ["group:/group", "..:/ordem"]

services:
  guide:
    <<: *tool
    pull_policy: build
    network_mode: none
    user: ordem
    volumes: ["group:/group"]
  demo:
    <<: *on-request
  compare:
    <<: *on-request
    entrypoint: [sh, /usr/local/bin/as-owner, lab, compare]
    network_mode: none
  # These have the large image, with compilers and RabbitMQ. Only their first use builds it.
  lab:
    extends: {file: docker-compose.yml, service: lab}
    profiles: [lab]
    volumes: ["group:/group"]
  grade:
    extends: {file: docker-compose.yml, service: grade}
    profiles: [lab]
  shell:
    extends: {file: docker-compose.yml, service: shell}
    profiles: [lab]
  page:
    extends: {file: docker-compose.yml, service: page}
    profiles: [lab]
  # `up` builds each time, so that it runs the current code. A build asks the registry for its base image, unless
  # that image was pulled. This service starts nothing: it only pulls the image, so later builds need no network.
  base:
    image: docker.io/library/debian:trixie-slim
    deploy: {replicas: 0}
    volumes: ["cache:/cache"] # `down -v` skips a volume that only the services of a profile use
