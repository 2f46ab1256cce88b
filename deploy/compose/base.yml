# The base that the other files extend. The labs listen on loopback only, so they run on the host's network.
services:
  divvy:
    build:
      context: ../..
      dockerfile: deploy/Dockerfile
    init: true
    cap_drop: [ALL]
    stop_grace_period: 45s
  lab:
    extends: divvy
    network_mode: host
