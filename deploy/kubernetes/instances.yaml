# A service on the servers of servers.yaml, such as samples/GameSessions. Needs the Secret game-token: see docs/operate/deployment.md.
apiVersion: apps/v1
kind: Deployment
metadata: {name: game}
spec:
  replicas: 3
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  minReadySeconds: 10
  selector:
    matchLabels: {app: game}
  template:
    metadata:
      labels: {app: game, divvy-client: "true"}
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
          whenUnsatisfiable: ScheduleAnyway
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels: {app: game}
      containers:
        - name: game
          image: registry.example.com/game:1.0.0
          env:
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: Divvy__InstanceId, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            # Kubernetes 1.35 and later copy this label from the node. Without it, the value is empty.
            - {name: Divvy__Zone, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
            - {name: ASPNETCORE_URLS, value: "http://*:8080"}
            - {name: Divvy__Servers, value: "divvy-0.divvy-peers:2379,divvy-1.divvy-peers:2379,divvy-2.divvy-peers:2379"}
            - {name: DIVVY_TOKEN_FILE, value: /etc/divvy/game.token}
            - {name: Divvy__AcceptOlderPeers, value: "false"}
          ports:
            - {name: http, containerPort: 8080}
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
            requests: {cpu: 500m, memory: 1Gi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: secret, mountPath: /etc/divvy, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: secret, secret: {secretName: game-token}}
        - {name: tmp, emptyDir: {}}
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
    - ports: [{port: 8080}]
      from:
        - podSelector: {matchLabels: {app: game}}
        - podSelector: {matchLabels: {game-client: "true"}}
        - namespaceSelector: {matchLabels: {game-client: "true"}}
