{{- if .Values.backup.to }}
{{- $selector := include "ringhold.selector" (list . "backup") }}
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
        {{- $selector | nindent 8 }}
    spec:
      {{- include "ringhold.tool" (list . "admin") | nindent 6 }}
          {{- include "ringhold.bucket" . | indent 10 }}
          command:
            {{- include "ringhold.whenReady" . | nindent 12 }}
            {{- include "ringhold.args" (concat (list "backup" .Values.backup.to "--follow" "--keep" .Values.backup.keep) .Values.backup.extraArgs) | indent 12 }}
{{- end }}
