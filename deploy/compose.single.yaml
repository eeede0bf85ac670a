# One node on one Docker volume, for development and tests. It keeps no second copy of anything.
#
#   export CAIRN_ROOT_ACCESS_KEY=admin CAIRN_ROOT_SECRET_KEY=$(openssl rand -hex 20)
#   docker compose -f deploy/compose.single.yaml up --wait
#
# docs/operate/deploy.md#docker-compose lists the ports and the variables.

name: cairn-single

services:
  cairn:
    image: ${CAIRN_IMAGE:-cairn}
    build: { context: .., dockerfile: deploy/Dockerfile }
    pull_policy: never
    user: 65532:65532
    # The admin address is a flag, because the client commands read CAIRN_ADMIN too.
    command: [cairn, server, --bootstrap, "--admin=:9001"]
    environment:
      CAIRN_NAME: cairn
      CAIRN_ADVERTISE: cairn
      CAIRN_NFS: 0.0.0.0:2049
      CAIRN_NBD: 0.0.0.0:10809
      # A container cannot tell the users of its host apart, so without TLS all of them reach every volume.
      CAIRN_NBD_TLS_AUTO: ${CAIRN_NBD_TLS_AUTO:-true}
      CAIRN_MEMORY: ${CAIRN_MEMORY:-1GiB}
      CAIRN_ROOT_ACCESS_KEY: ${CAIRN_ROOT_ACCESS_KEY:-}
      CAIRN_ROOT_SECRET_KEY: ${CAIRN_ROOT_SECRET_KEY:-}
    volumes: ["data:/var/lib/cairn"]
    ports:
      - ${CAIRN_BIND:-0.0.0.0}:9000:9000
      - ${CAIRN_BIND:-0.0.0.0}:9001:9001
      - ${CAIRN_BIND:-0.0.0.0}:9002:9002
      - ${CAIRN_BIND:-0.0.0.0}:9020:2049 # the host may have an NFS server of its own
      - 127.0.0.1:10809:10809 # NBD has no authentication without TLS
    healthcheck:
      test: [CMD, cairn, ready, --admin, /var/lib/cairn]
      interval: 5s
      timeout: 15s
      start_period: 2m
    restart: unless-stopped
    stop_grace_period: 60s
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]

volumes: { data: }
