# Three servers that replicate the store. Needs the Secrets divvy-users and divvy-servers: see docs/operate/deployment.md.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: divvy}
spec:
  # Must match --peers. Members are added with `divvy store members add`, not by scaling.
  replicas: 3
  serviceName: divvy-peers
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {app: divvy}
  template:
    metadata:
      labels: {app: divvy}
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
            matchLabels: {app: divvy}
      containers:
        - name: divvy
          image: registry.example.com/divvy:0.4.0
          args:
            - server
            - --name=$(POD_NAME)
            - --id=$(POD_NAME)
            - --data-dir=/var/lib/divvy/store
            - --listen=[::]:2379
            - --http=[::]:8080
            - --client-url=http://$(POD_NAME).divvy-peers:2379
            - --peer-listen=http://[::]:2380
            - --peers=divvy-0=http://divvy-0.divvy-peers:2380,divvy-1=http://divvy-1.divvy-peers:2380,divvy-2=http://divvy-2.divvy-peers:2380
            - --auto-compaction-retention=1h
            - --quota-bytes=1073741824
            - --namespace=game
            - --shards=60
            # A running cluster without a secret gets one in three steps: see docs/operate/nodes.md.
            - --peer-secret-file=/etc/divvy-nodes/secret
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            # Kubernetes 1.35 and later copy this label from the node. Without it, the value is empty.
            - {name: DIVVY_ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
            - {name: DIVVY_USERS, value: /etc/divvy/users.json}
            - {name: DIVVY_STRICT_ROLES, value: "true"}
          ports:
            - {name: grpc, containerPort: 2379}
            - {name: raft, containerPort: 2380}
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
            # First the pod leaves its Service; then SIGTERM transfers its sessions and leadership to the others.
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
        - {name: node-secret, secret: {secretName: divvy-servers}}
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
metadata: {name: divvy-peers}
spec:
  selector: {app: divvy}
  clusterIP: None
  # No pod is ready until the pods have found each other.
  publishNotReadyAddresses: true
  ports:
    - {name: grpc, port: 2379, targetPort: grpc}
    - {name: raft, port: 2380, targetPort: raft}
---
apiVersion: v1
kind: Service
metadata: {name: divvy}
spec:
  selector: {app: divvy}
  # A login at the console belongs to one server.
  sessionAffinity: ClientIP
  ports:
    - {name: http, port: 8080, targetPort: http}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: divvy}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: divvy}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: divvy}
spec:
  podSelector:
    matchLabels: {app: divvy}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 2379}, {port: 2380}]
      from:
        - podSelector: {matchLabels: {app: divvy}}
    - ports: [{port: 2379}, {port: 8080}]
      from:
        - podSelector: {matchLabels: {divvy-client: "true"}}
    - ports: [{port: 8080}]
      from:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}
