# A trial cluster of six nodes in three zones on one Docker host:
#
#   docker compose -f deploy/compose.yaml up --build
#   docker compose -f deploy/compose.yaml exec a1 cairn status --admin /var/lib/cairn
#   docker compose -f deploy/compose.yaml kill b1        # then check the status again
#
# S3 is published on host ports 9000 (a1), 9002 (b1) and 9003 (c1). The root account's
# access key is in /var/lib/cairn/credentials on a1.
#
# a1 bootstraps the cluster. The "invite" service writes a join token to a shared volume,
# and the other nodes join with it. Once that token exists, a1 never bootstraps again. If a1
# loses its volume, join it to the cluster like this:
#
#   docker compose -f deploy/compose.yaml run --rm a1 cairn join --once \
#     "$(docker compose -f deploy/compose.yaml exec -T b1 cairn node token --admin /var/lib/cairn)"
#
# For real hosts, see docs/operate/deploy.md.

name: cairn

x-node: &node
  build: { context: .., dockerfile: deploy/Dockerfile }
  image: cairn
  restart: unless-stopped
  stop_grace_period: 30s

x-environment: &environment
  CAIRN_DIR: /var/lib/cairn
  CAIRN_LISTEN: 0.0.0.0:7400
  CAIRN_S3: 0.0.0.0:9000
  CAIRN_ADMIN: 127.0.0.1:9001
  CAIRN_EXPECT: "6"

x-joins: &joins
  <<: *node
  depends_on: { invite: { condition: service_completed_successfully } }
  command: ["sh", "-c", "exec cairn join \"$$(cat /shared/invitation)\""]

services:
  a1:
    <<: *node
    command: ["sh", "-c", "test -e /shared/invitation || first=--bootstrap; exec cairn server $$first"]
    environment: { <<: *environment, CAIRN_NAME: a1, CAIRN_ZONE: a, CAIRN_ADVERTISE: "a1:7400" }
    volumes: ["a1:/var/lib/cairn", "shared:/shared:ro"]
    ports: ["9000:9000"]

  invite:
    image: cairn
    network_mode: service:a1
    depends_on: { a1: { condition: service_started } }
    volumes: ["a1:/var/lib/cairn:ro", "shared:/shared"]
    command:
      - sh
      - -c
      - until cairn node token --admin /var/lib/cairn > /shared/new; do sleep 1; done; mv /shared/new /shared/invitation

  a2:
    <<: *joins
    environment: { <<: *environment, CAIRN_NAME: a2, CAIRN_ZONE: a, CAIRN_ADVERTISE: "a2:7400" }
    volumes: ["a2:/var/lib/cairn", "shared:/shared:ro"]

  b1:
    <<: *joins
    environment: { <<: *environment, CAIRN_NAME: b1, CAIRN_ZONE: b, CAIRN_ADVERTISE: "b1:7400" }
    volumes: ["b1:/var/lib/cairn", "shared:/shared:ro"]
    ports: ["9002:9000"]

  b2:
    <<: *joins
    environment: { <<: *environment, CAIRN_NAME: b2, CAIRN_ZONE: b, CAIRN_ADVERTISE: "b2:7400" }
    volumes: ["b2:/var/lib/cairn", "shared:/shared:ro"]

  c1:
    <<: *joins
    environment: { <<: *environment, CAIRN_NAME: c1, CAIRN_ZONE: c, CAIRN_ADVERTISE: "c1:7400" }
    volumes: ["c1:/var/lib/cairn", "shared:/shared:ro"]
    ports: ["9003:9000"]

  c2:
    <<: *joins
    environment: { <<: *environment, CAIRN_NAME: c2, CAIRN_ZONE: c, CAIRN_ADVERTISE: "c2:7400" }
    volumes: ["c2:/var/lib/cairn", "shared:/shared:ro"]

volumes: { a1: , a2: , b1: , b2: , c1: , c2: , shared: }
