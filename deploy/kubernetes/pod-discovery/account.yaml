# Lets the nodes of ../nodes.yaml find each other through the API server instead of DNS. patch.yaml makes them do so.
apiVersion: v1
kind: ServiceAccount
metadata: {name: game}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: game-discovery}
rules:
  - {apiGroups: [""], resources: [pods], verbs: [list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: game-discovery}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: game-discovery}
subjects:
  - {kind: ServiceAccount, name: game}
