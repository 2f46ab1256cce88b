{{- $account := include "divvy.account" . | fromYaml -}}
{{- if $account.create -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ quote $account.name }}
  {{- with (.Values.serviceAccount).annotations }}
  annotations: {{ include "divvy.texts" (list "serviceAccount.annotations" .) }}
  {{- end }}
{{- end }}
