{{- include "divvy.check" . -}}
{{- $name := .Release.Name -}}
{{- $nodes := eq .Values.mode "nodes" -}}
{{- $secret := include "divvy.peerSecret" . -}}
{{- $env := dict -}}
{{- if include "divvy.strict" . }}{{ $env = include "divvy.strictEnv" . | fromYaml }}{{ end -}}
{{- range $variable, $value := .Values.env }}{{ $env = set $env $variable $value }}{{ end -}}
{{- $watchesPods := and $nodes (eq .Values.nodes.discovery "kubernetes") -}}
{{- $diskless := include "divvy.diskless" . -}}
apiVersion: apps/v1
kind: {{ if $diskless }}Deployment{{ else }}StatefulSet{{ end }}
metadata:
  name: {{ $name }}
  annotations: {divvy/fixed: {{ include "divvy.fixed" . | quote }}}
spec:
  replicas: {{ int .Values.replicas }}
  {{- if $diskless }}
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  {{- else }}
  serviceName: {{ $name }}-peers
  podManagementPolicy: Parallel
  {{- end }}
  minReadySeconds: 10
  selector:
    matchLabels: {app: {{ $name }}}
  template:
    metadata:
      labels: {app: {{ $name }}}
    spec:
      terminationGracePeriodSeconds: 50
      automountServiceAccountToken: {{ $watchesPods }}
      {{- if $watchesPods }}
      serviceAccountName: {{ $name }}
      {{- end }}
      # Service link variables could be mistaken for settings: DIVVY_*, ETCD_*.
      enableServiceLinks: false
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - {name: {{ quote . }}}
        {{- end }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        fsGroup: 1654
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        {{- range .Values.spreadOver }}
        - topologyKey: {{ quote . }}
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          {{- if and (not $diskless) (eq . "kubernetes.io/hostname") }}
          # Otherwise a drained machine does not count, and its member joins another one on the same machine.
          minDomains: {{ min (int $.Values.minMachines) (int $.Values.replicas) }}
          {{- end }}
          labelSelector:
            matchLabels: {app: {{ $name }}}
        {{- end }}
      containers:
        - name: {{ $name }}
          image: {{ quote .Values.image }}
          {{- include (printf "divvy.%s" .Values.mode) . | nindent 10 }}
            {{- range $variable, $value := $env }}
            {{- /* Helm reads a number in a file as a float, which it would print with an exponent. */}}
            - {name: {{ quote $variable }}, value: {{ ternary (int64 $value) $value (kindIs "float64" $value) | quote }}}
            {{- end }}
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
            # First the pod leaves its Service; then SIGTERM drains it.
            preStop:
              sleep: {seconds: 5}
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            {{- if not $diskless }}
            - {name: data, mountPath: /var/lib/divvy}
            {{- else }}
            - {name: database, mountPath: /etc/divvy-database, readOnly: true}
            {{- end }}
            - {name: secret, mountPath: /etc/divvy, readOnly: true}
            {{- if $secret }}
            - {name: node-secret, mountPath: /etc/divvy-nodes, readOnly: true}
            {{- end }}
            - {name: tmp, mountPath: /tmp}
      volumes:
        {{- if $diskless }}
        - {name: database, secret: {secretName: {{ include "divvy.databaseSecret" . | quote }}}}
        {{- end }}
        - {name: secret, secret: {secretName: {{ quote .Values.usersSecret }}}}
        {{- if $secret }}
        - {name: node-secret, secret: {secretName: {{ quote $secret }}}}
        {{- end }}
        - {name: tmp, emptyDir: {}}
  {{- if not $diskless }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote .Values.storage.size }}}
  {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: {{ $name }}}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: {{ $name }}}
