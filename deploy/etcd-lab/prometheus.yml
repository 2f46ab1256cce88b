global:
  scrape_interval: 1s
scrape_configs:
  - job_name: etcd
    static_configs:
      - {targets: ['127.0.0.1:2379'], labels: {instance: etcd-1}}
      - {targets: ['127.0.0.1:22379'], labels: {instance: etcd-2}}
      - {targets: ['127.0.0.1:32379'], labels: {instance: etcd-3}}
