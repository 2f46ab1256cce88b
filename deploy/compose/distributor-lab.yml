# docs/labs/runbook.md: an etcd, a server and three instances, with Prometheus at 127.0.0.1:9090 and Grafana at 3000 (admin, foobar).
# To send requests: docker compose -f FILE run --rm load
name: divvy-distributor-lab
services:
  etcd:
    image: gcr.io/etcd-development/etcd:v3.5.16
    network_mode: host
    entrypoint: [/usr/local/bin/etcd]
    environment:
      ETCD_DATA_DIR: /etcd-data
      ETCD_LISTEN_CLIENT_URLS: http://127.0.0.1:2379
      ETCD_ADVERTISE_CLIENT_URLS: http://127.0.0.1:2379
      ETCD_LISTEN_PEER_URLS: http://127.0.0.1:2380
      # By default, etcd keeps all history until it is full.
      ETCD_AUTO_COMPACTION_RETENTION: 1h
    volumes: ["etcd:/etcd-data"]
  server:
    extends: {file: base.yml, service: lab}
    command: [server, "--etcd=127.0.0.1:2379", "--listen=127.0.0.1:2479", "--http=127.0.0.1:8080", --namespace=default, --shards=20]
    depends_on: [etcd]
  instance-1:
    extends: {file: base.yml, service: lab}
    command: [client, "--server=127.0.0.1:8080", --id=instance-1, --clients=1, --duration=0s, --http=9001]
    depends_on: [server]
  instance-2:
    extends: {file: base.yml, service: lab}
    command: [client, "--server=127.0.0.1:8080", --id=instance-2, --clients=1, --duration=0s, --http=9002]
    depends_on: [server]
  instance-3:
    extends: {file: base.yml, service: lab}
    command: [client, "--server=127.0.0.1:8080", --id=instance-3, --clients=1, --duration=0s, --http=9003]
    depends_on: [server]
  load:
    extends: {file: base.yml, service: lab}
    profiles: [load]
    command: [load, "--server=127.0.0.1:8080", --rps=100, --duration=10m]
  prometheus:
    extends: {file: ../etcd-lab/docker-compose-metrics.yml, service: prometheus}
    volumes: ["../prometheus/distributor-lab.yml:/etc/prometheus/prometheus.yml:ro"]
  grafana:
    extends: {file: ../etcd-lab/docker-compose-metrics.yml, service: grafana}
    volumes: ["../grafana:/etc/grafana/dashboards:ro"]
volumes: {etcd: {}}
