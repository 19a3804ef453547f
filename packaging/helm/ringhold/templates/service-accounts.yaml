{{- range $helper, $values := dict "ringhold.account" .Values.serviceAccount "ringhold.bucketAccount" .Values.backup.serviceAccount }}
{{- if include "ringhold.makesAccount" $values }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- set (include "ringhold.metadata" (list $ "account" "") | fromYaml) "name" (include $helper $) | toYaml | nindent 2 }}
  annotations: {{ $values.annotations | default dict | toJson }}
{{- end }}
{{- end }}
