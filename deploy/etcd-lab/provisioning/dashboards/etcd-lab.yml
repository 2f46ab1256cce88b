apiVersion: 1
providers:
  - name: etcd-lab
    type: file
    options:
      path: /etc/grafana/dashboards
