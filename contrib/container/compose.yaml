# A trial cluster of three nodes on one machine, with users and a secret. In the root of the checkout:
#   export USHER_SECRET=... USHER_PASSWORD=...
#   ./dev package && docker compose -f contrib/container/compose.yaml up -d --build
#   docker compose -f contrib/container/compose.yaml exec usher-0 usher --user admin status
# A node's address is permanent, so do not rename the services.
x-node: &node
  build:
    context: ../../build/package
    dockerfile: ../../contrib/container/Dockerfile
  image: usher
  restart: on-failure
  stop_grace_period: 15s # time to transfer leadership
  environment:
    USHER_SECRET: ${USHER_SECRET:?the shared secret that authenticates the nodes}
    USHER_PASSWORD: ${USHER_PASSWORD:?the password of admin}

services:
  usher-0:
    <<: *node
    command: [node, --id, "0", --no-console]
    ports: ["127.0.0.1:6000:6000", "127.0.0.1:8000:8000"]
    volumes: ["./config.lua:/etc/usher/config.lua:ro", "data-0:/var/lib/usher"]
  usher-1:
    <<: *node
    command: [node, --id, "1", --no-console]
    volumes: ["./config.lua:/etc/usher/config.lua:ro", "data-1:/var/lib/usher"]
  usher-2:
    <<: *node
    command: [node, --id, "2", --no-console]
    volumes: ["./config.lua:/etc/usher/config.lua:ro", "data-2:/var/lib/usher"]

volumes:
  data-0:
  data-1:
  data-2:
