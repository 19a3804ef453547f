{{- /* Helm's own functions cannot set a subject's OU, which is the role. */}}
{{- if eq .Values.tls.source "chart" }}
{{- $name := include "ringhold.name" . }}
{{- $hook := dict "helm.sh/hook" "pre-install,pre-upgrade" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $first := merge (dict "helm.sh/hook-weight" "-20") $hook }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "ringhold.metadata" (list . "certificates" "certificates") | nindent 2 }}
  annotations: {{ toJson $first }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "ringhold.metadata" (list . "certificates" "certificates") | nindent 2 }}
  annotations: {{ toJson $first }}
rules:
  # Kubernetes cannot limit `create` to names.
  - {apiGroups: [""], resources: [secrets], verbs: [create]}
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, patch]
    resourceNames: [{{ $name }}-ca, {{ $name }}-server, {{ $name }}-client, {{ $name }}-admin]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "ringhold.metadata" (list . "certificates" "certificates") | nindent 2 }}
  annotations: {{ toJson $first }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-certificates}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-certificates, namespace: {{ .Release.Namespace | quote }}}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "ringhold.metadata" (list . "certificates" "certificates") | nindent 2 }}
  annotations: {{ merge (dict "helm.sh/hook-weight" "-10") $hook | toJson }}
spec:
  backoffLimit: 4
  template:
    metadata:
      labels:
        {{- include "ringhold.podLabels" (list . (include "ringhold.selector" (list . "certificates")) dict) | nindent 8 }}
    spec:
      {{- include "ringhold.pod" . | nindent 6 }}
      {{- include "ringhold.placement" (omit .Values.proxy "affinity") | indent 6 }}
      serviceAccountName: {{ $name }}-certificates
      restartPolicy: Never
      volumes:
        - {name: work, emptyDir: {medium: Memory}}
      containers:
        - name: make-secrets
          {{- include "ringhold.container" . | nindent 10 }}
          {{- include "ringhold.smallResources" . | nindent 10 }}
          command: {{ concat (list "make-secrets" $name) (include "ringhold.hosts" . | splitList " ") | toJson }}
          volumeMounts:
            - {name: work, mountPath: /tmp}
{{- end }}
