# Three nodes on one machine, for development: docker compose up --build --wait
name: coterie

x-node: &node
  build: .
  init: true
  environment:
    COTERIE_CLUSTER: n1=n1:9101,n2=n2:9101,n3=n3:9101
    # The nodes authenticate neither peers nor clients, so only this machine gets a port. See docs/security.md.
    COTERIE_INSECURE: "true"
    # Otherwise each node would size its heap for the whole machine.
    COTERIE_JAVA_OPTS: -Xmx512m
  healthcheck:
    test: [CMD, curl, -fsS, --noproxy, "*", "http://127.0.0.1:8101/health/ready"]
    interval: 3s
    start_period: 2m
  stop_grace_period: 90s

services:
  n1:
    <<: *node
    command: [serve, --id, n1]
    ports: ["127.0.0.1:8101:8101"]
    volumes: ["n1:/var/lib/coterie"]
  n2:
    <<: *node
    command: [serve, --id, n2]
    ports: ["127.0.0.1:8102:8101"]
    volumes: ["n2:/var/lib/coterie"]
  n3:
    <<: *node
    command: [serve, --id, n3]
    ports: ["127.0.0.1:8103:8101"]
    volumes: ["n3:/var/lib/coterie"]

volumes:
  n1:
  n2:
  n3:
