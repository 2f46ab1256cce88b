{{/* These three are empty for false. */}}
{{- define "divvy.watchesPods" -}}
{{- if and (eq .Values.mode "nodes") (eq .Values.nodes.discovery "kubernetes") }}true{{ end -}}
{{- end -}}

{{- define "divvy.diskless" -}}
{{- if and (eq .Values.mode "nodes") (eq .Values.nodes.discovery "database") }}true{{ end -}}
{{- end -}}

{{- define "divvy.strict" -}}
{{- $installed := or (lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name) (lookup "apps/v1" "Deployment" .Release.Namespace .Release.Name) -}}
{{- if kindIs "bool" .Values.strict -}}
  {{- if .Values.strict }}true{{ end -}}
{{- else if or (not $installed) (contains ",strict=true" (dig "metadata" "annotations" "divvy/fixed" "" $installed)) -}}
  true
{{- end -}}
{{- end -}}

{{/* The name of the Secret that protects the port between the pods. Empty if there is none. */}}
{{- define "divvy.peerSecret" -}}
{{- $hasDefault := ternary (not (include "divvy.diskless" .)) (include "divvy.strict" .) (eq .Values.mode "nodes") -}}
{{- with (get .Values .Values.mode).secret -}}
  {{- . -}}
{{- else -}}
  {{- if $hasDefault }}{{ .Release.Name }}-{{ .Values.mode }}{{ end -}}
{{- end -}}
{{- end -}}

{{- define "divvy.databaseSecret" -}}
{{- .Values.nodes.databaseSecret | default (printf "%s-database" .Release.Name) -}}
{{- end -}}

{{/* The variables of a strict release, which env can override. */}}
{{- define "divvy.strictEnv" -}}
{{- if eq .Values.mode "servers" }}
DIVVY_STRICT_ROLES: "true"
{{- else }}
Divvy__AcceptOlderPeers: "false"
Divvy__Node__Access__StrictRoles: "true"
{{- end }}
{{- if include "divvy.diskless" . }}
Divvy__Store__ConnectionStringFile: /etc/divvy-database/connection
{{- end }}
{{- end -}}

{{- define "divvy.backupEngine" -}}
{{- .Values.backup.engine | default (ternary "store" "postgresql" (empty (include "divvy.diskless" .))) -}}
{{- end -}}

{{/* The chart's volumes and mounts. The volume data is a claim of the StatefulSet. The values can replace the one at /tmp. */}}
{{- define "divvy.ownFiles" -}}
{{- $diskless := include "divvy.diskless" . -}}
{{- $secret := include "divvy.peerSecret" . -}}
{{- $needsTmp := true -}}
{{- range .Values.volumeMounts }}{{ if eq (clean .mountPath) "/tmp" }}{{ $needsTmp = false }}{{ end }}{{ end -}}
volumeMounts:
  {{- if $diskless }}
  - {name: database, mountPath: /etc/divvy-database, readOnly: true}
  {{- else }}
  - {name: data, mountPath: /var/lib/divvy}
  {{- end }}
  - {name: secret, mountPath: /etc/divvy, readOnly: true}
  {{- if $secret }}
  - {name: node-secret, mountPath: /etc/divvy-nodes, readOnly: true}
  {{- end }}
  {{- if $needsTmp }}
  - {name: tmp, mountPath: /tmp}
  {{- end }}
volumes:
  {{- if $diskless }}
  - {name: database, secret: {secretName: {{ include "divvy.databaseSecret" . | quote }}}}
  {{- end }}
  - {name: secret, secret: {secretName: {{ quote .Values.usersSecret }}}}
  {{- if $secret }}
  - {name: node-secret, secret: {secretName: {{ quote $secret }}}}
  {{- end }}
  {{- if $needsTmp }}
  - {name: tmp, emptyDir: {}}
  {{- end }}
{{- end -}}

{{- define "divvy.nodes" -}}
{{- $diskless := include "divvy.diskless" . -}}
ports:
  - {name: http, containerPort: 8080}
  - {name: raft, containerPort: 7400}
  - {name: admin, containerPort: 2379}
env:
  - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
  - {name: Divvy__Node__Name, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
  - {name: Divvy__Zone, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
  - {name: ASPNETCORE_URLS, value: "http://*:8080"}
  - {name: Divvy__Node__Port, value: "7400"}
  {{- if $diskless }}
  - {name: Divvy__Node__Diskless, value: "true"}
  - name: Divvy__Store__ConnectionString
    valueFrom:
      secretKeyRef: {name: {{ include "divvy.databaseSecret" . | quote }}, key: connection}
  {{- else if eq .Values.nodes.discovery "dns" }}
  - {name: Divvy__Node__Peers, value: "dns:{{ .Release.Name }}-peers"}
  {{- else }}
  - {name: Divvy__Node__Peers, value: "kubernetes:app={{ .Release.Name }}"}
  {{- end }}
  {{- if not $diskless }}
  - {name: Divvy__Node__BootstrapExpect, value: "{{ int .Values.nodes.bootstrapExpect }}"}
  {{- end }}
  - {name: Divvy__Node__Shards, value: "{{ int .Values.shards }}"}
  {{- if not $diskless }}
  - {name: Divvy__Node__DataDirectory, value: /var/lib/divvy/node}
  {{- end }}
  - {name: Divvy__Node__Admin, value: "[::]:2379"}
  - {name: Divvy__Node__Access__UsersFile, value: /etc/divvy/users.json}
  {{- if include "divvy.peerSecret" . }}
  - {name: Divvy__Node__SecretFile, value: /etc/divvy-nodes/secret}
  {{- end }}
{{- end -}}

{{- define "divvy.servers" -}}
{{- $name := .Release.Name -}}
{{- $peers := list -}}
{{- range until (int .Values.replicas) -}}
  {{- $peers = append $peers (printf "%s-%d=http://%s-%d.%s-peers:2380" $name . $name . $name) -}}
{{- end -}}
args:
  - server
  - --name=$(POD_NAME)
  - --id=$(POD_NAME)
  - --data-dir=/var/lib/divvy/store
  - --listen=[::]:2379
  - --http=[::]:8080
  - --client-url=http://$(POD_NAME).{{ $name }}-peers:2379
  - --peer-listen=http://[::]:2380
  - --peers={{ join "," $peers }}
  - --auto-compaction-retention=1h
  - --quota-bytes={{ int64 .Values.servers.quotaBytes }}
  - {{ printf "--namespace=%s" .Values.servers.namespace | quote }}
  - --shards={{ int .Values.shards }}
  {{- if include "divvy.peerSecret" . }}
  - --peer-secret-file=/etc/divvy-nodes/secret
  {{- end }}
ports:
  - {name: grpc, containerPort: 2379}
  - {name: raft, containerPort: 2380}
  - {name: http, containerPort: 8080}
env:
  - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
  - {name: DIVVY_ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
  - {name: DIVVY_USERS, value: /etc/divvy/users.json}
{{- end -}}
