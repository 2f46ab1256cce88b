{{- if .Values.networkPolicy.enabled -}}
{{- $name := .Release.Name -}}
{{- $nodes := eq .Values.mode "nodes" -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: {{ $name }}}
spec:
  podSelector:
    matchLabels: {app: {{ $name }}}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 2379}, {port: {{ ternary 7400 2380 $nodes }}}]
      from:
        - podSelector: {matchLabels: {app: {{ $name }}}}
    {{- if (.Values.backup).schedule }}
    - ports: [{port: 2379}]
      from:
        - podSelector: {matchLabels: {app: {{ $name }}-backup}}
    {{- end }}
    {{- if $nodes }}
    - ports: [{port: 8080}]
      from:
        - podSelector: {matchLabels: {app: {{ $name }}}}
        - podSelector: {matchLabels: { {{- $name }}-client: "true"}}
        - namespaceSelector: {matchLabels: { {{- $name }}-client: "true"}}
    - ports: [{port: 2379}]
      from:
        - podSelector: {matchLabels: { {{- $name }}-router: "true"}}
    {{- else }}
    - ports: [{port: 2379}, {port: 8080}]
      from:
        - podSelector: {matchLabels: { {{- $name }}-client: "true"}}
    {{- end }}
    - ports: [{port: {{ ternary 2379 8080 $nodes }}}]
      from:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ quote .Values.networkPolicy.monitoringNamespace }}}}
{{- end }}
