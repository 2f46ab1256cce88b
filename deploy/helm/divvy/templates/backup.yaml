{{- /* An upgrade with --reuse-values from an earlier chart has no backup at all. */ -}}
{{- if (.Values.backup).schedule -}}
{{- $name := .Release.Name -}}
{{- $backup := .Values.backup -}}
{{- $engine := include "divvy.backupEngine" . -}}
{{- $image := include "divvy.backupImage" . -}}
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ $name }}-backup}
data:
  backup.sh: {{ .Files.Get "files/backup.sh" | replace "\r" "" | quote }}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: {{ $name }}-backup}
spec:
  schedule: {{ quote $backup.schedule }}
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      # A job that hangs would prevent all later ones.
      activeDeadlineSeconds: 21600
      template:
        metadata:
          labels: {app: {{ $name }}-backup}
        spec:
          {{- include "divvy.jobPod" . | nindent 10 }}
          containers:
            - name: backup
              image: {{ quote $image }}
              command: [sh, /etc/divvy-backup/backup.sh]
              envFrom:
                - secretRef: {name: {{ $backup.secret | default (printf "%s-backup" $name) | quote }}}
              env:
                - {name: BACKUP_ENGINE, value: {{ $engine }}}
                - {name: BACKUP_DIRECTORY, value: /var/backups/divvy}
                - {name: BACKUP_KEEP, value: "{{ int $backup.keep }}"}
                {{- if eq $engine "store" }}
                - {name: BACKUP_DIVVY, value: dotnet /app/divvy.dll}
                - {name: BACKUP_ENDPOINTS, value: "{{ range until (int .Values.replicas) }}{{ $name }}-{{ . }}.{{ $name }}-peers:2379 {{ end }}"}
                {{- else }}
                {{- range $variable, $value := .Values.env }}
                {{- if eq (include "divvy.setting" $variable) "divvy__store__schema" }}
                - {name: BACKUP_SCHEMA, {{ include "divvy.source" (list $variable $value) }}}
                {{- end }}
                {{- end }}
                {{- end }}
              resources: {{ toJson $backup.resources }}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              volumeMounts:
                - {name: script, mountPath: /etc/divvy-backup, readOnly: true}
                - {name: backups, mountPath: /var/backups/divvy}
                - {name: tmp, mountPath: /tmp}
          volumes:
            - {name: script, configMap: {name: {{ $name }}-backup}}
            - {name: backups, persistentVolumeClaim: {claimName: {{ quote $backup.claim }}}}
            - {name: tmp, emptyDir: {}}
{{- end }}
