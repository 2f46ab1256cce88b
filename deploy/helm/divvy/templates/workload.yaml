{{- include "divvy.check" . -}}
{{- $name := .Release.Name -}}
{{- $container := include (printf "divvy.%s" .Values.mode) . | fromYaml -}}
{{- $files := include "divvy.files" . | fromYaml -}}
{{- $account := include "divvy.account" . | fromYaml -}}
{{- $diskless := include "divvy.diskless" . -}}
{{- $restore := include "divvy.restore" . -}}
apiVersion: apps/v1
kind: {{ if $diskless }}Deployment{{ else }}StatefulSet{{ end }}
metadata:
  name: {{ $name }}
  annotations: {divvy/fixed: {{ include "divvy.fixed" . | quote }}{{ with $restore }}, divvy/restore: {{ quote . }}{{ end }}}
spec:
  replicas: {{ if $restore }}0{{ else }}{{ int .Values.replicas }}{{ end }}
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
      labels: {{ include "divvy.texts" (list "podLabels" (merge (dict "app" $name) (.Values.podLabels | default dict))) }}
      {{- with .Values.podAnnotations }}
      annotations: {{ include "divvy.texts" (list "podAnnotations" .) }}
      {{- end }}
    spec:
      terminationGracePeriodSeconds: 50
      # As process 1, .NET can hang after a crash instead of ending.
      shareProcessNamespace: true
      automountServiceAccountToken: {{ $account.automount }}
      {{- with $account.name }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      # Service link variables could be mistaken for settings: DIVVY_*, ETCD_*.
      enableServiceLinks: false
      {{- with include "divvy.placement" . }}{{ trim . | nindent 6 }}{{ end }}
      {{- with .Values.affinity }}
      affinity: {{ toJson . }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        fsGroup: 1654
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        {{- range .Values.spreadOver | default list | uniq }}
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
          {{- omit $container "env" | toYaml | nindent 10 }}
          env:
            {{- include "divvy.env" (list . $container.env) | trim | nindent 12 }}
          {{- with .Values.envFrom }}
          envFrom: {{ toJson . }}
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
            {{- toYaml $files.volumeMounts | nindent 12 }}
      volumes:
        {{- toYaml $files.volumes | nindent 8 }}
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
