{{/* What saving and restoring backups share. */}}

{{/* The image of the jobs. Fails if the values under backup cannot work. */}}
{{- define "divvy.backupImage" -}}
{{- $engine := include "divvy.backupEngine" . -}}
{{- $image := .Values.backup.image -}}
{{- if and (eq $engine "store") (eq .Values.mode "servers") }}{{ $image = $image | default .Values.image }}{{ end -}}
{{- if not $image }}{{ fail "set backup.image: that of deploy/Dockerfile for the store, or one with pg_dump for PostgreSQL" }}{{ end -}}
{{- if not .Values.backup.claim }}{{ fail "set backup.claim to the PersistentVolumeClaim that keeps the backups" }}{{ end -}}
{{- if and (eq $engine "store") (include "divvy.diskless" .) }}{{ fail "backup.engine: nodes without volumes have their values in PostgreSQL" }}{{ end -}}
{{- $image -}}
{{- end -}}

{{/* The fields of a job's pod, except for its containers and volumes. */}}
{{- define "divvy.jobPod" -}}
restartPolicy: Never
automountServiceAccountToken: false
enableServiceLinks: false
{{- with include "divvy.placement" . }}{{ trim . | nindent 0 }}{{ end }}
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
{{- end -}}

{{/* An upgrade with --reuse-values from an earlier chart lacks the default. */}}
{{- define "divvy.restoreBump" -}}
{{- .Values.restore.bumpRevision | default 1000000000 | int64 -}}
{{- end -}}

{{/* Names the restore, and begins the names of its Jobs, which cannot be changed. Empty if there is none. */}}
{{- define "divvy.restore" -}}
{{- with (.Values.restore).file -}}
  {{- $.Release.Name }}-restore-{{ printf "%s-%s" . (include "divvy.restoreBump" $) | sha256sum | trunc 6 -}}
{{- end -}}
{{- end -}}

{{/* Takes the root and the installed StatefulSet. */}}
{{- define "divvy.checkRestore" -}}
{{- $root := index . 0 -}}
{{- $installed := dig "metadata" "annotations" "divvy/restore" "" (index . 1) -}}
{{- if include "divvy.restore" $root -}}
  {{- /* Helm updates the StatefulSet before the policy. */ -}}
  {{- if and $root.Values.admissionPolicies.enabled (eq $root.Values.mode "nodes") -}}
    {{- $name := printf "changes.%s.%s.divvy" $root.Release.Name $root.Release.Namespace -}}
    {{- $policy := lookup "admissionregistration.k8s.io/v1" "ValidatingAdmissionPolicy" "" $name -}}
    {{- if and $policy (not (contains "divvy/restore" (toJson $policy.spec))) -}}
      {{- fail "the installed admission policy does not let all nodes stop. Upgrade to this chart first, and then set restore.file" -}}
    {{- end -}}
  {{- end -}}
{{- else if $installed -}}
  {{- range (lookup "batch/v1" "Job" $root.Release.Namespace "").items -}}
    {{- if and (hasPrefix $installed .metadata.name) (not (dig "status" "succeeded" 0 .)) -}}
      {{- fail (printf "the Job %s has not restored its volume. Wait for it, or read its log: see docs/operate/backup.md" .metadata.name) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}
