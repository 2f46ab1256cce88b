# Three members of the embedded store. On the host's network, because failpoints listen on loopback only.
services:
  members:
    build:
      context: ../..
      dockerfile: deploy/Dockerfile
    network_mode: host
    command: [lab, etcd, up, --no-prometheus]
