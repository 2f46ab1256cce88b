# docs/guides/streams.md: a stream, a producer and three workers; more with --scale worker=5.
# To run it as a test: docker compose -f FILE run --rm check
name: divvy-streams-lab
services:
  emulators:
    extends: {file: base.yml, service: lab}
    build: {target: streams-lab}
    command: [stream, emulator]
    healthcheck:
      test: [CMD, bash, -c, "</dev/tcp/127.0.0.1/4567"]
      interval: 2s
      start_period: 5m
  stream:
    extends: {file: base.yml, service: lab}
    # Exit code 5: it exists.
    entrypoint: [sh, -c, 'dotnet /app/divvy.dll "$$@" || [ $$? = 5 ]', divvy]
    command: [stream, create, --shards=20]
    depends_on:
      emulators: {condition: service_healthy}
  producer:
    extends: {file: base.yml, service: lab}
    command: [stream, produce]
    depends_on:
      stream: {condition: service_completed_successfully}
  worker:
    extends: {file: base.yml, service: lab}
    # These containers share a host name and a process ID, so each picks a random name.
    entrypoint: [sh, -c, 'exec dotnet /app/divvy.dll "$$@" --worker "worker-$$(head -c 8 /proc/sys/kernel/random/uuid)"', divvy]
    command: [stream, consume]
    scale: 3
    depends_on:
      stream: {condition: service_completed_successfully}
  check:
    extends: {file: base.yml, service: lab}
    build: {target: streams-lab}
    profiles: [check]
    command: [lab, kcl]
