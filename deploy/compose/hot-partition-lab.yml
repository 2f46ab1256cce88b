# docs/guides/hot-keys.md: the gateway at 127.0.0.1:8000, Prometheus at 9090, Grafana at 3000 (admin, foobar), Jaeger at 16686.
# To run it as a test: docker compose -f FILE run --rm check
name: divvy-hot-partition-lab
services:
  shards:
    extends: {file: base.yml, service: lab}
    command: [lab, hot-partition, up, --prometheus-port=0, --trace-port=0]
    environment:
      OTEL_EXPORTER_OTLP_ENDPOINT: http://127.0.0.1:4317
      OTEL_METRICS_EXPORTER: none
      OTEL_LOGS_EXPORTER: none
  jaeger:
    image: docker.io/jaegertracing/all-in-one:1.54
    ports: ["127.0.0.1:4317:4317", "127.0.0.1:16686:16686"]
  prometheus:
    extends: {file: ../etcd-lab/docker-compose-metrics.yml, service: prometheus}
    volumes: ["../prometheus/hot-partition-lab.yml:/etc/prometheus/prometheus.yml:ro"]
  grafana:
    extends: {file: ../etcd-lab/docker-compose-metrics.yml, service: grafana}
    volumes: ["../grafana:/etc/grafana/dashboards:ro"]
  check:
    extends: {file: base.yml, service: lab}
    profiles: [check]
    command: [lab, hot-partition, run]
