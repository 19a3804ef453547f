{{- if .Values.backup.to }}
{{- $selector := include "ringhold.selector" (list . "backup") }}
{{- $values := .Values.backup }}
{{- $bucket := dict "top" . "account" (include "ringhold.bucketAccount" .) "key" $values.encryptionSecret }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "ringhold.metadata" (list . "backup" "backup") | nindent 2 }}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "ringhold.podLabels" (list . $selector $values) | nindent 8 }}
      annotations: {{ $values.podAnnotations | default dict | toJson }}
    spec:
      {{- include "ringhold.bucketTool" $bucket | nindent 6 }}
          command:
            - bash
            - -c
            - {{ include "ringhold.awaitShards" . }}; exec ringhold "$@"
            - bash
            {{- include "ringhold.args" (list "backup" $values.to "--follow" "--keep" $values.keep) | indent 12 }}
            {{- include "ringhold.bucketArgs" $bucket | indent 12 }}
            {{- with .Values.s3.kmsKey }}
            - {{ printf "--s3-kms-key=%s" . | quote }}
            {{- end }}
            {{- include "ringhold.args" $values.extraArgs | indent 12 }}
{{- end }}
