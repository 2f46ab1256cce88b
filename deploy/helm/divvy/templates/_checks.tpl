{{/* Rejects values that would install a cluster that never starts, or break one that runs. */}}
{{- define "divvy.check" -}}
{{- $replicas := int .Values.replicas -}}
{{- if not .Values.image }}{{ fail "set image: your service's for nodes, or that of src/Divvy.Cli for servers" }}{{ end -}}
{{- if and .Release.IsInstall (not (regexMatch "^[a-z][-a-z0-9]{0,44}$" .Release.Name)) }}{{ fail "the release's name must begin with a letter, and have at most 45 letters, digits and hyphens" }}{{ end -}}
{{- if hasKey (.Values.podLabels | default dict) "app" }}{{ fail "podLabels.app: the chart selects its pods by this label. Use another one, such as app.kubernetes.io/name" }}{{ end -}}
{{- if eq .Values.mode "nodes" -}}
  {{- if gt (int .Values.shards) 500 }}{{ fail "shards: nodes support at most 500" }}{{ end -}}
  {{- if and (not (include "divvy.diskless" .)) (lt $replicas (int .Values.nodes.bootstrapExpect)) -}}
    {{- fail "replicas is below nodes.bootstrapExpect, so a new cluster would never start" -}}
  {{- end -}}
{{- end -}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name -}}
{{- with or $set (lookup "apps/v1" "Deployment" .Release.Namespace .Release.Name) -}}
  {{- $installed := dig "metadata" "annotations" "divvy/fixed" "" . -}}
  {{- if and $installed (ne $installed (include "divvy.fixed" $)) -}}
    {{- $hint := ternary ". To add shards, run 'divvy ns change'" "" (contains "shards=" $installed) -}}
    {{- fail (printf "this release was installed with %s, which cannot be changed%s" $installed $hint) -}}
  {{- end -}}
  {{- if and $set (eq $.Values.mode "nodes") (lt $replicas (sub (int .spec.replicas) 1)) -}}
    {{- fail "remove one node at a time, and wait for autopilot after each: see docs/operate/nodes.md" -}}
  {{- end -}}
  {{- if $set }}{{ include "divvy.checkRestore" (list $ $set) }}{{ end -}}
  {{- /* Helm updates the StatefulSet before it creates a policy, so nothing would hold the first restart. */ -}}
  {{- if and $set $.Values.admissionPolicies.enabled (not (include "divvy.restore" $)) (lt (int (dig "status" "readyReplicas" 0 .)) (int .spec.replicas)) -}}
    {{- $binding := printf "rollout.%s.%s.divvy" $.Release.Name $.Release.Namespace -}}
    {{- if not (lookup "admissionregistration.k8s.io/v1" "ValidatingAdmissionPolicyBinding" "" $binding) -}}
      {{- fail "a pod is not ready, and no policy protects the quorum yet. Wait for it, or set admissionPolicies.enabled=false" -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* What the data of a release depends on. The policy of an earlier chart compares the whole text, with its shards. */}}
{{- define "divvy.fixed" -}}
mode={{ .Values.mode }}
{{- if not (include "divvy.strict" .) }},shards={{ int .Values.shards }}{{ end -}}
{{- if include "divvy.diskless" . }},nodes.discovery=database{{ end -}}
{{- if eq .Values.mode "servers" }},replicas={{ int .Values.replicas }}{{ end -}}
{{- if include "divvy.strict" . }},strict=true{{ end -}}
{{- end -}}
