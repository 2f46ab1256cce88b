# Three members of the embedded store. On the host's network, because failpoints listen on loopback only.
services:
  members:
    build:
      context: ../..
      dockerfile: deploy/etcd-lab/Dockerfile
    network_mode: host
    command: [lab, etcd, up, --no-prometheus]
