{{- /* Unlike the checks with lookup, these also hold under `helm template`, Argo CD and kubectl. */ -}}
{{- if .Values.admissionPolicies.enabled -}}
{{- $name := .Release.Name -}}
{{- $prefix := printf "%s.%s.divvy" $name .Release.Namespace -}}
{{- $hasVolumes := not (include "divvy.diskless" .) -}}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: changes.{{ $prefix }}, annotations: {argocd.argoproj.io/sync-wave: "-1"}}
spec:
  matchConstraints:
    namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ quote .Release.Namespace }}}}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [{{ ternary "statefulsets" "deployments" $hasVolumes }}]
        resourceNames: [{{ quote $name }}]
  variables:
    - {name: installed, expression: "oldObject.metadata.?annotations[?'divvy/fixed'].orValue('')"}
  validations:
    - expression: "variables.installed in ['', object.metadata.?annotations[?'divvy/fixed'].orValue('')]"
      messageExpression: >-
        'this release was installed with ' + variables.installed + ', which cannot be changed'
        + (variables.installed.contains('strict=') ? '' : '. It needs strict=false')
    {{- if and $hasVolumes (eq .Values.mode "nodes") }}
    - expression: >-
        object.spec.replicas >= oldObject.spec.replicas - 1
        || (object.spec.replicas == 0 && object.metadata.?annotations[?'divvy/restore'].hasValue())
      message: "remove one node at a time, and wait for autopilot after each: see docs/operate/nodes.md"
    {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: changes.{{ $prefix }}, annotations: {argocd.argoproj.io/sync-wave: "-1"}}
spec:
  policyName: changes.{{ $prefix }}
  validationActions: [Deny]
{{- if $hasVolumes }}
---
# A StatefulSet whose pods start in parallel restarts its last pod even while another is down, and ignores the disruption budget.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: rollout.{{ $prefix }}, annotations: {argocd.argoproj.io/sync-wave: "-1"}}
spec:
  paramKind: {apiVersion: apps/v1, kind: StatefulSet}
  matchConstraints:
    namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ quote .Release.Namespace }}}}
    objectSelector: {matchLabels: {app: {{ quote $name }}}}
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [DELETE], resources: [pods]}
  matchConditions:
    - name: by-the-controller
      expression: >-
        request.userInfo.username in
        ['system:serviceaccount:kube-system:statefulset-controller', 'system:kube-controller-manager']
  validations:
    - expression: >-
        params.status.?readyReplicas.orValue(0) >= params.spec.replicas
        || !oldObject.status.?conditions.orValue([]).exists(one, one.type == 'Ready' && one.status == 'True')
      message: the rollout waits, because another pod is not ready. Delete that pod to give it the new version first
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: rollout.{{ $prefix }}, annotations: {argocd.argoproj.io/sync-wave: "-1"}}
spec:
  policyName: rollout.{{ $prefix }}
  paramRef: {name: {{ quote $name }}, namespace: {{ quote .Release.Namespace }}, parameterNotFoundAction: Allow}
  validationActions: [Deny]
{{- $kept := `{helm.sh/resource-policy: keep, argocd.argoproj.io/sync-options: "Prune=false,Delete=false"}` }}
---
# An API server stops its cache of StatefulSets for good when no bound policy has them as parameters any more
# (https://github.com/kubernetes/kubernetes/issues/130887). This policy matches nothing, and outlives the release.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: cache.{{ $prefix }}, annotations: {{ $kept }}}
spec:
  paramKind: {apiVersion: apps/v1, kind: StatefulSet}
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - {apiGroups: [divvy.invalid], apiVersions: [v1], operations: [CREATE], resources: [nothing]}
  validations:
    - expression: "true"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: cache.{{ $prefix }}, annotations: {{ $kept }}}
spec:
  policyName: cache.{{ $prefix }}
  paramRef: {name: {{ quote $name }}, namespace: {{ quote .Release.Namespace }}, parameterNotFoundAction: Allow}
  validationActions: [Audit]
{{- end }}
{{- end }}
