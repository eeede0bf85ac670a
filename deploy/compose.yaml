# A trial cluster of six nodes in three zones on one Docker host:
#
#   export CAIRN_ROOT_ACCESS_KEY=admin CAIRN_ROOT_SECRET_KEY=$(openssl rand -hex 20)
#   docker compose -f deploy/compose.yaml up --wait
#   docker compose -f deploy/compose.yaml exec a1 cairn status
#
# docs/operate/deploy.md#docker-compose lists the ports and the variables.
#
# Every node keeps a join token in the volume "tokens". a1 bootstraps the cluster only while that
# volume is empty, so any node that loses its own volume joins again.

name: cairn

x-node: &node
  image: ${CAIRN_IMAGE:-cairn}
  pull_policy: never
  # Root owns the volumes that the first release made. A new cluster can set CAIRN_USER=65532.
  user: ${CAIRN_USER:-0}
  # The admin address is a flag, because the client commands read CAIRN_ADMIN too.
  command: [cairn, server, "--admin=:9001", --token-dir=/var/lib/cairn-tokens]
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
  cap_add: [DAC_OVERRIDE] # lets root write to new volumes, which belong to user 65532
  security_opt: ["no-new-privileges:true"]

x-environment: &environment
  CAIRN_NFS: 0.0.0.0:2049
  CAIRN_NBD: 0.0.0.0:10809
  # A container cannot tell the users of its host apart, so without TLS all of them reach every volume.
  CAIRN_NBD_TLS_AUTO: ${CAIRN_NBD_TLS_AUTO:-true}
  CAIRN_MEMORY: ${CAIRN_MEMORY:-1GiB}

# NBD has no authentication without TLS, so CAIRN_BIND does not apply to it.
services:
  a1:
    <<: *node
    build: { context: .., dockerfile: deploy/Dockerfile }
    environment:
      <<: *environment
      CAIRN_NAME: a1
      CAIRN_ZONE: a
      CAIRN_ADVERTISE: a1
      CAIRN_BOOTSTRAP: "true"
      CAIRN_EXPECT: "6"
      CAIRN_ROOT_ACCESS_KEY: ${CAIRN_ROOT_ACCESS_KEY:-}
      CAIRN_ROOT_SECRET_KEY: ${CAIRN_ROOT_SECRET_KEY:-}
    volumes: ["a1:/var/lib/cairn", "tokens:/var/lib/cairn-tokens"]
    ports:
      - ${CAIRN_BIND:-0.0.0.0}:9000:9000
      - ${CAIRN_BIND:-0.0.0.0}:9001:9001
      - ${CAIRN_BIND:-0.0.0.0}:9010:9002
      - ${CAIRN_BIND:-0.0.0.0}:9020:2049
      - 127.0.0.1:10809:10809

  a2:
    <<: *node
    environment: { <<: *environment, CAIRN_NAME: a2, CAIRN_ZONE: a, CAIRN_ADVERTISE: a2 }
    volumes: ["a2:/var/lib/cairn", "tokens:/var/lib/cairn-tokens"]

  b1:
    <<: *node
    environment: { <<: *environment, CAIRN_NAME: b1, CAIRN_ZONE: b, CAIRN_ADVERTISE: b1 }
    volumes: ["b1:/var/lib/cairn", "tokens:/var/lib/cairn-tokens"]
    ports:
      - ${CAIRN_BIND:-0.0.0.0}:9002:9000
      - ${CAIRN_BIND:-0.0.0.0}:9011:9002
      - ${CAIRN_BIND:-0.0.0.0}:9021:2049
      - 127.0.0.1:10810:10809

  b2:
    <<: *node
    environment: { <<: *environment, CAIRN_NAME: b2, CAIRN_ZONE: b, CAIRN_ADVERTISE: b2 }
    volumes: ["b2:/var/lib/cairn", "tokens:/var/lib/cairn-tokens"]

  c1:
    <<: *node
    environment: { <<: *environment, CAIRN_NAME: c1, CAIRN_ZONE: c, CAIRN_ADVERTISE: c1 }
    volumes: ["c1:/var/lib/cairn", "tokens:/var/lib/cairn-tokens"]
    ports:
      - ${CAIRN_BIND:-0.0.0.0}:9003:9000
      - ${CAIRN_BIND:-0.0.0.0}:9012:9002
      - ${CAIRN_BIND:-0.0.0.0}:9022:2049
      - 127.0.0.1:10811:10809

  c2:
    <<: *node
    environment: { <<: *environment, CAIRN_NAME: c2, CAIRN_ZONE: c, CAIRN_ADVERTISE: c2 }
    volumes: ["c2:/var/lib/cairn", "tokens:/var/lib/cairn-tokens"]

volumes: { a1: , a2: , b1: , b2: , c1: , c2: , tokens: }
