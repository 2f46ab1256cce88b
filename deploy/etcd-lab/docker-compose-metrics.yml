# Prometheus at 127.0.0.1:9090 and Grafana at 127.0.0.1:3000 (admin, foobar), for members on the lab's ports.
services:
  prometheus:
    image: docker.io/prom/prometheus:v2.42.0
    network_mode: host
    command: [--config.file=/etc/prometheus/prometheus.yml, --web.listen-address=127.0.0.1:9090]
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
  grafana:
    image: docker.io/grafana/grafana:latest
    network_mode: host
    environment:
      GF_SERVER_HTTP_ADDR: 127.0.0.1
      GF_SECURITY_ADMIN_PASSWORD: ${GRAFANA_PASSWORD:-foobar}
    volumes:
      - ./provisioning:/etc/grafana/provisioning:ro
      - ./dashboards:/etc/grafana/dashboards:ro
