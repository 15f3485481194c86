# Three nodes on one machine, and a program that uses them: docs/docker.md.
name: skyring

x-node: &node
  image: skyring
  # node-1 builds it. Services that build the same tag at once can fail.
  pull_policy: never
  profiles: [backend]
  restart: unless-stopped
  logging: { driver: json-file, options: { max-size: 10m, max-file: "2" } }

x-environment: &environment
  SKYRING_SECRET: ${SKYRING_SECRET:?missing, docs/docker.md shows how to make .env}
  SKYRING_TOKEN: ${SKYRING_TOKEN:?missing, docs/docker.md shows how to make .env}
  # One machine fails as a whole, so its nodes are one zone.
  SKYRING_ZONE: compose

services:
  node-1:
    <<: *node
    build: .
    ports: ["8080:8080"]
    volumes: ["node-1:/data"]
    environment: { <<: *environment, SKYRING_NAME: node-1 }

  node-2:
    <<: *node
    ports: ["8081:8080"]
    volumes: ["node-2:/data"]
    environment: { <<: *environment, SKYRING_NAME: node-2, SKYRING_JOIN: "http://node-1:8080" }

  node-3:
    <<: *node
    ports: ["8082:8080"]
    volumes: ["node-3:/data"]
    environment: { <<: *environment, SKYRING_NAME: node-3, SKYRING_JOIN: "http://node-1:8080" }

  # Set the number of further nodes in .env. Compose forgets --scale, so the next `up` would remove
  # nodes that were added with that flag.
  more:
    <<: *node
    scale: ${SKYRING_MORE:-0}
    ports: ["8083-8099:8080"]
    volumes: ["more:/data"]
    environment:
      <<: *environment
      SKYRING_JOIN: http://node-1:8080
      # Without the image's settings, each one takes a folder of its own in /data.
      SKYRING_HOME: /
      SKYRING_DATA:
      SKYRING_NODE:

  client:
    image: skyring
    pull_policy: never
    profiles: [client]
    entrypoint: [deno, run, --allow-net, --allow-env, /usr/lib/skyring/apps/example/main.js]
    command: ["http://node-1:8080,http://node-2:8080,http://node-3:8080", "1000"]
    environment:
      SKYRING_TOKEN: ${SKYRING_TOKEN:?missing, docs/docker.md shows how to make .env}

volumes:
  node-1:
  node-2:
  node-3:
  more:
