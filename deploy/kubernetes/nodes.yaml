# A service that is its own cluster, such as `dotnet new divvy-node`. Needs the Secrets divvy-users and game-nodes:
# see docs/operate/deployment.md.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: game}
spec:
  replicas: 3
  serviceName: game-peers
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {app: game}
  template:
    metadata:
      labels: {app: game}
    spec:
      terminationGracePeriodSeconds: 50
      # As process 1, .NET can hang after a crash instead of ending.
      shareProcessNamespace: true
      automountServiceAccountToken: false
      # Service link variables could be mistaken for settings: DIVVY_*, ETCD_*.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        fsGroup: 1654
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          # Otherwise a drained machine does not count, and its member joins another one on the same machine.
          minDomains: 3
          labelSelector:
            matchLabels: {app: game}
      containers:
        - name: game
          image: registry.example.com/game:1.0.0
          env:
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: Divvy__Node__Name, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            # Kubernetes 1.35 and later copy this label from the node. Without it, the value is empty.
            - {name: Divvy__Zone, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
            - {name: ASPNETCORE_URLS, value: "http://*:8080"}
            - {name: Divvy__Node__Port, value: "7400"}
            - {name: Divvy__Node__Peers, value: "dns:game-peers"}
            # The number of nodes at the first start.
            - {name: Divvy__Node__BootstrapExpect, value: "3"}
            # It can grow later, but not shrink: see docs/operate/sizing.md.
            - {name: Divvy__Node__Shards, value: "60"}
            - {name: Divvy__Node__DataDirectory, value: /var/lib/divvy/node}
            - {name: Divvy__Node__Admin, value: "[::]:2379"}
            - {name: Divvy__Node__Access__UsersFile, value: /etc/divvy/users.json}
            # A running cluster without a secret gets one in three steps: see docs/operate/nodes.md.
            - {name: Divvy__Node__SecretFile, value: /etc/divvy-nodes/secret}
            - {name: Divvy__AcceptOlderPeers, value: "false"}
            - {name: Divvy__Node__Access__StrictRoles, value: "true"}
          ports:
            - {name: http, containerPort: 8080}
            - {name: raft, containerPort: 7400}
            - {name: admin, containerPort: 2379}
          startupProbe:
            httpGet: {path: /health, port: http}
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: /health, port: http}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /ready, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
          lifecycle:
            # First the pod leaves its Service; then SIGTERM drains its shards.
            preStop:
              sleep: {seconds: 5}
          resources:
            requests: {cpu: 500m, memory: 4Gi}
            limits: {memory: 4Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/divvy}
            - {name: secret, mountPath: /etc/divvy, readOnly: true}
            - {name: node-secret, mountPath: /etc/divvy-nodes, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: secret, secret: {secretName: divvy-users}}
        - {name: node-secret, secret: {secretName: game-nodes}}
        - {name: tmp, emptyDir: {}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
---
apiVersion: v1
kind: Service
metadata: {name: game-peers}
spec:
  selector: {app: game}
  clusterIP: None
  # No pod is ready until the pods have found each other.
  publishNotReadyAddresses: true
  ports:
    - {name: raft, port: 7400, targetPort: raft}
    - {name: admin, port: 2379, targetPort: admin}
    # A mesh then passes requests between pods on as they are, instead of routing them by their Host header.
    - {name: tcp-app, port: 8080, targetPort: http, appProtocol: tcp}
---
apiVersion: v1
kind: Service
metadata: {name: game}
spec:
  selector: {app: game}
  ports:
    - {name: http, port: 80, targetPort: http}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: game}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: game}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: game}
spec:
  podSelector:
    matchLabels: {app: game}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 2379}, {port: 7400}]
      from:
        - podSelector: {matchLabels: {app: game}}
    - ports: [{port: 8080}]
      from:
        - podSelector: {matchLabels: {app: game}}
        - podSelector: {matchLabels: {game-client: "true"}}
        - namespaceSelector: {matchLabels: {game-client: "true"}}
    - ports: [{port: 2379}]
      from:
        - podSelector: {matchLabels: {game-router: "true"}}
    - ports: [{port: 2379}]
      from:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}
