{{- /* An upgrade with --reuse-values from an earlier chart has no backup at all. */ -}}
{{- if (.Values.backup).schedule -}}
{{- $name := .Release.Name -}}
{{- $backup := .Values.backup -}}
{{- $engine := include "divvy.backupEngine" . -}}
{{- $image := $backup.image -}}
{{- if and (eq $engine "store") (eq .Values.mode "servers") }}{{ $image = $image | default .Values.image }}{{ end -}}
{{- if not $image }}{{ fail "set backup.image: that of deploy/Dockerfile for the store, or one with pg_dump for PostgreSQL" }}{{ end -}}
{{- if not $backup.claim }}{{ fail "set backup.claim to the PersistentVolumeClaim that keeps the backups" }}{{ end -}}
{{- if and (eq $engine "store") (include "divvy.diskless" .) }}{{ fail "backup.engine: nodes without volumes have their values in PostgreSQL" }}{{ end -}}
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
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          {{- with include "divvy.placement" . }}{{ trim . | nindent 10 }}{{ end }}
          {{- /* Rules about other pods are meant for the members, and could leave the job without a machine. */}}
          {{- with (.Values.affinity).nodeAffinity }}
          affinity: {nodeAffinity: {{ toJson . }}}
          {{- end }}
          securityContext:
            runAsNonRoot: true
            runAsUser: 1654
            runAsGroup: 1654
            fsGroup: 1654
            seccompProfile: {type: RuntimeDefault}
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
