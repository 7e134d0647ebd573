# The relay of common/group.yml. The build context is the repository root.

FROM docker.io/library/debian:trixie-slim
RUN apt-get update -q \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends socat \
    && rm -rf /var/lib/apt/lists/* \
    && install -d -m 777 /group
COPY tools/relay /usr/local/bin/
USER 65534
