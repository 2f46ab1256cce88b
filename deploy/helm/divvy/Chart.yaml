apiVersion: v2
name: divvy
description: A service that runs on Divvy nodes, or a cluster of Divvy servers.
type: application
version: 0.4.0
appVersion: 0.4.0
kubeVersion: ">=1.30.0-0"
