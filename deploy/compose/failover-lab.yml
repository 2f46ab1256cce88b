# docs/labs/runbook.md: three servers and three instances. To run it as a test: docker compose -f FILE run --rm check
name: divvy-failover-lab
services:
  cluster:
    extends: {file: base.yml, service: lab}
    command: [up, --nodes=3]
  check:
    extends: {file: base.yml, service: lab}
    profiles: [check]
    command: [lab, failover, --nodes=3]
