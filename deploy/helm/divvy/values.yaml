# The release's name is that of all objects. See docs/operate/deployment.md.

# nodes: your service, as its own cluster. servers: Divvy servers for services that run elsewhere.
mode: nodes

# Required: your service's image, or for servers that of src/Divvy.Cli.
image: ""
# Names of Secrets, each as NAME or {name: NAME}.
imagePullSecrets: []

# The number of servers is fixed at the installation.
replicas: 3

# It can grow later, but not shrink: see docs/operate/sizing.md.
shards: 60

# A Secret with the key users.json.
usersSecret: divvy-users

# Strict roles, no older peers, and a secret for servers too. Fixed at the installation. Default: true for a new release,
# and unchanged in an upgrade. With `helm template` or Argo CD, set false for a release that chart 0.3.0 or earlier installed.
strict: null

# Environment variables, as NAME: VALUE or NAME: {valueFrom: ...}. They override the chart's.
env: {}
# Secrets and ConfigMaps whose keys all become variables, such as {secretRef: {name: NAME}}. They override none.
envFrom: []

# Further volumes and their mounts, in the format of a pod. A mount at /tmp replaces the chart's.
volumes: []
volumeMounts: []

serviceAccount:
  # Default: true if annotations are set, or if nodes.discovery is kubernetes and no name is set.
  create: null
  # Default: the release's name if the account is created, and otherwise the namespace's default account.
  name: ""
  annotations: {}
  # Whether the pods get a token for the API server. Default: true if nodes.discovery is kubernetes.
  automount: null

podAnnotations: {}
podLabels: {}

# In the format of a pod. The backup job also uses them, but of the affinity only nodeAffinity.
nodeSelector: {}
tolerations: []
affinity: {}

# Estimates. Set no CPU limit: a throttled process misses heartbeats.
resources:
  requests: {cpu: 500m, memory: 4Gi}
  limits: {memory: 4Gi}

storage:
  size: 10Gi
  # Default: the cluster's default storage class.
  className: ""

# Pods are spread evenly over each of these node labels. Add topology.kubernetes.io/zone in a cluster with zones.
spreadOver: [kubernetes.io/hostname]

# With volumes, a pod waits rather than share a machine while fewer machines than this take pods. Lower it only for trials.
minMachines: 3

admissionPolicies:
  # The API server holds a rollout while a pod is down, and rejects changes that would break the cluster.
  # They are cluster-wide objects: turn them off if you may not create those.
  enabled: true

networkPolicy:
  # Only this protects the Raft port of servers without a secret or certificates.
  enabled: true
  monitoringNamespace: monitoring

nodes:
  # dns, or kubernetes to watch the pods through the API server: a StatefulSet with volumes.
  # database: a Deployment without volumes, for a service that references Divvy.PostgreSql.
  discovery: dns
  # With the discovery database: a Secret with the key connection. Default: the release's name with -database.
  databaseSecret: ""
  # With volumes: the number of nodes at the first start.
  bootstrapExpect: 3
  # A Secret with the key secret. Default: the release's name with -nodes, or without volumes the database's secret.
  secret: ""

servers:
  # The Divvy namespace that the servers create.
  namespace: game
  quotaBytes: 1073741824
  # A Secret with the key secret, for the Raft port. Default: the release's name with -servers if strict, and otherwise none.
  secret: ""

# See docs/operate/backup.md.
backup:
  # In cron's format and UTC, such as "0 3 * * *". Default: no backups.
  schedule: ""
  # Required: an existing PersistentVolumeClaim for this release's backups.
  claim: ""
  keep: 14
  # Where the values are: store or postgresql. Default: postgresql for nodes without volumes, and otherwise store.
  engine: ""
  # For the store, that of deploy/Dockerfile, which servers use by default. For PostgreSQL, one of its version.
  image: ""
  # A Secret with environment variables: DIVVY_TOKEN, or PGHOST and the like. Default: the release's name with -backup.
  secret: ""
  # Verifying a snapshot loads it into memory.
  resources:
    requests: {cpu: 100m, memory: 1Gi}
    limits: {memory: 4Gi}

# See "Restoring with the Helm chart" in docs/operate/backup.md. It uses the claim, image, engine and resources of backup.
restore:
  # The name of a file in backup.claim. While it is set, the release's pods are stopped.
  file: ""
  # For the store: more revisions than it can have written since the backup. Add as much again for each further restore.
  bumpRevision: 1000000000
