{{/* What the values add to the pods. After `helm upgrade --reuse-values` from an earlier chart, any of them can be absent. */}}

{{/* A value as the quoted string that Kubernetes requires. Takes the value's path, for errors, and the value. */}}
{{- define "divvy.text" -}}
{{- $value := index . 1 -}}
{{- /* Helm reads a number in a file as a float, which turns 1.10 into 1.1, and rounds from 2^53 on. */ -}}
{{- if kindIs "float64" $value -}}
  {{- if or (ne $value (floor $value)) (ge (maxf $value (mulf $value -1)) 9007199254740992.0) -}}
    {{- fail (printf "%s: put the number in quotes, because Helm can change its digits" (index . 0)) -}}
  {{- end -}}
  {{- $value = int64 $value -}}
{{- end -}}
{{- quote $value -}}
{{- end -}}

{{/* A map of labels or annotations. Takes the map's path and the map. */}}
{{- define "divvy.texts" -}}
{{- $entries := list -}}
{{- range $key, $value := index . 1 -}}
  {{- $text := include "divvy.text" (list (printf "%s.%s" (index $ 0) $key) $value) -}}
  {{- $entries = append $entries (printf "%s: %s" (quote $key) $text) -}}
{{- end -}}
{ {{- join ", " $entries -}} }
{{- end -}}

{{/* Equal for the names that .NET reads as one setting, such as Divvy__Zone and DIVVY__ZONE. */}}
{{- define "divvy.setting" -}}
{{- $name := replace ":" "__" . -}}
{{- ternary (lower $name) $name (contains "__" $name) -}}
{{- end -}}

{{/* What follows the name of a variable. Takes its name, and its value in the format of the value env. */}}
{{- define "divvy.source" -}}
{{- $value := index . 1 -}}
{{- if kindIs "map" $value -}}
  valueFrom: {{ toJson $value.valueFrom }}
{{- else -}}
  value: {{ include "divvy.text" (list (printf "env.%s" (index . 0)) $value) }}
{{- end -}}
{{- end -}}

{{/* The variables that an earlier chart gave the installed container twice. They stay so, because a client-side upgrade
     that removes one entry removes both. */}}
{{- define "divvy.repeated" -}}
{{- $seen := dict -}}
{{- with or (lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name) (lookup "apps/v1" "Deployment" .Release.Namespace .Release.Name) -}}
{{- range (first .spec.template.spec.containers).env }}
{{- if hasKey $seen .name }}
{{ quote .name }}: true
{{- end }}
{{- $seen = set $seen .name true }}
{{- end }}
{{- end -}}
{{- end -}}

{{/* The container's variables, each once. Takes the root, and the variables of the mode. */}}
{{- define "divvy.env" -}}
{{- $root := index . 0 -}}
{{- $env := dict -}}
{{- $overridden := dict -}}
{{- range $name, $value := $root.Values.env -}}
  {{- $setting := include "divvy.setting" $name -}}
  {{- with get $overridden $setting }}{{ fail (printf "env.%s and env.%s are the same setting: remove one" . $name) }}{{ end -}}
  {{- $overridden = set $overridden $setting $name -}}
  {{- $env = set $env $name $value -}}
{{- end -}}
{{- if include "divvy.strict" $root -}}
  {{- range $name, $value := include "divvy.strictEnv" $root | fromYaml -}}
    {{- if not (hasKey $overridden (include "divvy.setting" $name)) }}{{ $env = set $env $name $value }}{{ end -}}
  {{- end -}}
  {{- if and (include "divvy.diskless" $root) (not (hasKey $overridden "divvy__store__connectionstringfile")) -}}
    {{- with get $overridden "divvy__store__connectionstring" -}}
      {{- fail (printf "env.%s has no effect, because the nodes read the Secret nodes.databaseSecret: set that instead" .) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- $repeated := include "divvy.repeated" $root | fromYaml -}}
{{- range index . 1 }}
{{- if or (hasKey $repeated .name) (not (hasKey $overridden (include "divvy.setting" .name))) }}
- {name: {{ quote .name }}, {{ include "divvy.source" (list .name (ternary . .value (hasKey . "valueFrom"))) }}}
{{- end }}
{{- end }}
{{- /* Kubernetes expands $(NAME) only for earlier variables, so those from Secrets and the like come first. */}}
{{- range $isReference := list true false }}
{{- range $name, $value := $env }}
{{- if eq (kindIs "map" $value) $isReference }}
- {name: {{ quote $name }}, {{ include "divvy.source" (list $name $value) }}}
{{- end }}
{{- end }}
{{- end }}
{{- end -}}

{{/* The pod's volumes and the container's volumeMounts: the chart's, and then those of the values. */}}
{{- define "divvy.files" -}}
{{- $own := include "divvy.ownFiles" . | fromYaml -}}
{{- $volumes := .Values.volumes | default list -}}
{{- $mounts := .Values.volumeMounts | default list -}}
{{- $paths := dict -}}
{{- $mounted := dict -}}
{{- range concat $own.volumeMounts $mounts -}}
  {{- with get $paths (clean .mountPath) -}}
    {{- fail (printf "volumeMounts: the volume %s is already mounted at %s. Choose another mountPath" .name .mountPath) -}}
  {{- end -}}
  {{- $paths = set $paths (clean .mountPath) . -}}
  {{- $mounted = set $mounted .name true -}}
{{- end -}}
{{- $names := dict -}}
{{- range $own.volumeMounts }}{{ $names = set $names .name "the chart" }}{{ end -}}
{{- range $volume := $volumes -}}
  {{- with get $names .name }}{{ fail (printf "volumes: %s already has the name %s. Choose another one" . $volume.name) }}{{ end -}}
  {{- if not (hasKey $mounted .name) }}{{ fail (printf "volumes: %s is not mounted. Add it to volumeMounts" .name) }}{{ end -}}
  {{- $names = set $names .name "another volume" -}}
{{- end -}}
{{- range $mounts -}}
  {{- if not (hasKey $names .name) }}{{ fail (printf "volumeMounts: there is no volume %s. Add it to volumes" .name) }}{{ end -}}
{{- end -}}
volumes: {{ concat $own.volumes $volumes | toJson }}
volumeMounts: {{ concat $own.volumeMounts $mounts | toJson }}
{{- end -}}

{{/* The fields of a pod that the backup job needs too, to pull its image and find a machine. */}}
{{- define "divvy.placement" -}}
{{- $secrets := list -}}
{{- range .Values.imagePullSecrets }}{{ $secrets = append $secrets (ternary . (dict "name" .) (kindIs "map" .)) }}{{ end -}}
{{- with $secrets }}
imagePullSecrets: {{ uniq . | toJson }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{ include "divvy.texts" (list "nodeSelector" .) }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- end -}}

{{/* The pods' service account, as name, create and automount. The name is empty for the namespace's default account. */}}
{{- define "divvy.account" -}}
{{- $account := .Values.serviceAccount | default dict -}}
{{- $watchesPods := not (empty (include "divvy.watchesPods" .)) -}}
{{- $create := or (not (empty $account.annotations)) (and $watchesPods (empty $account.name)) -}}
{{- if kindIs "bool" $account.create }}{{ $create = $account.create }}{{ end -}}
{{- $automount := ternary $account.automount $watchesPods (kindIs "bool" $account.automount) -}}
{{- $name := $account.name | default (ternary .Release.Name "" $create) -}}
{{- if and $account.annotations (not $create) -}}
  {{- fail "serviceAccount.annotations has no effect with serviceAccount.create=false: annotate the existing account instead" -}}
{{- end -}}
{{- if and $watchesPods (not $name) }}{{ fail "nodes.discovery=kubernetes needs an account: set serviceAccount.name or serviceAccount.create" }}{{ end -}}
{{- if and $watchesPods (not $automount) }}{{ fail "nodes.discovery=kubernetes needs the account's token: remove serviceAccount.automount=false" }}{{ end -}}
{{- dict "name" $name "create" $create "automount" $automount | toYaml -}}
{{- end -}}
