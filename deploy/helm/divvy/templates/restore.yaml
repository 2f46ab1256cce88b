{{- /* Pods never restore, so their restart cannot repeat it. While restore.file is set, the release has no members. */ -}}
{{- with $prefix := include "divvy.restore" $ -}}
{{- $name := $.Release.Name -}}
{{- $backup := $.Values.backup -}}
{{- $image := include "divvy.backupImage" $ -}}
{{- if eq (include "divvy.backupEngine" $) "postgresql" -}}
# It only gives the operator access to the dumps.
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-restore
  labels: {app: {{ $name }}-restore}
spec:
  {{- include "divvy.jobPod" $ | nindent 2 }}
  terminationGracePeriodSeconds: 1
  containers:
    - name: restore
      image: {{ quote $image }}
      command: [sleep, "86400"]
      resources: {{ toJson $backup.resources }}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: backups, mountPath: /var/backups/divvy, readOnly: true}
  volumes:
    - {name: backups, persistentVolumeClaim: {claimName: {{ quote $backup.claim }}}}
{{- else -}}
{{- $nodes := eq $.Values.mode "nodes" -}}
{{- $directory := ternary "/var/lib/divvy/node" "/var/lib/divvy/store" $nodes -}}
{{- range $variable, $value := $.Values.env -}}
  {{- if has (include "divvy.setting" $variable) (list "divvy__node__datadirectory" "divvy__node__name" "divvy__node__port") -}}
    {{- fail (printf "restore.file: env.%s changes what the chart would restore. Follow 'Restoring nodes' in docs/operate/backup.md" $variable) -}}
  {{- end -}}
{{- end -}}
{{- /* Every member is restored, so none is empty and could bootstrap. Nodes correct their addresses when they start. */ -}}
{{- $peers := list -}}
{{- range until (int $.Values.replicas) -}}
  {{- $peers = append $peers (printf "%s-%d=http://%s-%d.%s-peers:%d" $name . $name . $name (ternary 7400 2380 $nodes)) -}}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ $name }}-restore}
data:
  restore.sh: {{ $.Files.Get "files/restore.sh" | replace "\r" "" | quote }}
{{- range until (int $.Values.replicas) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $prefix }}-{{ . }}
  labels: {app: {{ $name }}-restore}
spec:
  backoffLimit: 2
  activeDeadlineSeconds: 21600
  template:
    metadata:
      labels: {app: {{ $name }}-restore}
    spec:
      {{- include "divvy.jobPod" $ | nindent 6 }}
      containers:
        - name: restore
          image: {{ quote $image }}
          command: [sh, /etc/divvy-restore/restore.sh]
          env:
            - {name: RESTORE_FILE, value: "/var/backups/divvy/{{ $.Values.restore.file }}"}
            - {name: RESTORE_DIRECTORY, value: {{ $directory }}}
            - {name: RESTORE_NAME, value: {{ $name }}-{{ . }}}
            - {name: RESTORE_PEERS, value: {{ join "," $peers | quote }}}
            - {name: RESTORE_BUMP, value: "{{ include "divvy.restoreBump" $ }}"}
            - {name: RESTORE_SERVICE, value: {{ $name }}-peers}
            - {name: RESTORE_DIVVY, value: dotnet /app/divvy.dll}
          resources: {{ toJson $backup.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: script, mountPath: /etc/divvy-restore, readOnly: true}
            - {name: backups, mountPath: /var/backups/divvy}
            - {name: data, mountPath: /var/lib/divvy}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: script, configMap: {name: {{ $name }}-restore}}
        - {name: backups, persistentVolumeClaim: {claimName: {{ quote $backup.claim }}}}
        - {name: data, persistentVolumeClaim: {claimName: data-{{ $name }}-{{ . }}}}
        - {name: tmp, emptyDir: {}}
{{- end }}
{{- end }}
{{- end }}
