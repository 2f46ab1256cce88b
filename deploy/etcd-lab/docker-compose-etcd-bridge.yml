# The same members with a round trip of 1 s between any two.
services:
  members:
    extends:
      file: docker-compose-etcd.yml
      service: members
    command: [lab, etcd, up, --no-prometheus, --bridge-flags, --latency=500ms]
