# docs/operate/nodes.md: three nodes that bootstrap a cluster. curl -d hello 127.0.0.1:11002/messages/ann
name: divvy-nodes-lab
x-node: &node
  RAFT_DIR: /home/app/data
  PEER_ADDRESSES: 127.0.0.1:11000,127.0.0.1:11001,127.0.0.1:11002
services:
  node-a:
    extends: {file: base.yml, service: lab}
    command: [node, --raft-id=node-a, "--node-address=127.0.0.1:11000"]
    environment: *node
    volumes: ["node-a:/home/app"]
  node-b:
    extends: {file: base.yml, service: lab}
    command: [node, --raft-id=node-b, "--node-address=127.0.0.1:11001"]
    environment: *node
    volumes: ["node-b:/home/app"]
  node-c:
    extends: {file: base.yml, service: lab}
    command: [node, --raft-id=node-c, "--node-address=127.0.0.1:11002"]
    environment: *node
    volumes: ["node-c:/home/app"]
volumes: {node-a: {}, node-b: {}, node-c: {}}
