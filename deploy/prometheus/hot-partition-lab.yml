global:
  scrape_interval: 2s
scrape_configs:
  - {job_name: api-gateway, static_configs: [{targets: ['127.0.0.1:8000']}]}
  - {job_name: shard-0, static_configs: [{targets: ['127.0.0.1:9000']}]}
  - {job_name: shard-1, static_configs: [{targets: ['127.0.0.1:9001']}]}
  - {job_name: shard-2, static_configs: [{targets: ['127.0.0.1:9002']}]}
  - {job_name: shard-3, static_configs: [{targets: ['127.0.0.1:9003']}]}
  - {job_name: divvy-server, static_configs: [{targets: ['127.0.0.1:8080']}]}
