# From the root of the checkout: docker build -f deploy/Dockerfile -t divvy:0.4.0 .
# Without the labs, benchmarks and demos: docker build -f deploy/Dockerfile --target server -t divvy-server:0.4.0 .
FROM mcr.microsoft.com/dotnet/sdk:11.0 AS build
COPY . /source
RUN dotnet publish /source/src/Divvy.Cli --use-current-runtime -p:PublishReadyToRun=true -o /app

FROM build AS build-server
RUN dotnet publish /source/src/Divvy.Cli --use-current-runtime -p:PublishReadyToRun=true -p:WithoutLab=true -o /server

FROM mcr.microsoft.com/dotnet/aspnet:11.0 AS base
# As process 1, .NET can hang after a crash instead of ending the container.
RUN apt-get update && apt-get install -y --no-install-recommends tini && rm -rf /var/lib/apt/lists/*
WORKDIR /app
ENV ASPNETCORE_HTTP_PORTS=
EXPOSE 2379 2380 8080
USER 1654
ENTRYPOINT ["tini", "-s", "--", "dotnet", "/app/divvy.dll"]

FROM base AS server
COPY --from=build-server /server /app

FROM base AS runtime
COPY --from=build /app /app

# With Node.js, for the emulators of Kinesis and DynamoDB.
FROM runtime AS streams-lab
USER root
COPY --from=node:26-slim /usr/local /usr/local
RUN apt-get update && apt-get install -y --no-install-recommends libatomic1 && rm -rf /var/lib/apt/lists/*
USER 1654

FROM runtime
