{{- $values := .Values.monitoring }}
{{- if $values.podMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "ringhold.metadata" (list . "monitoring" "") | nindent 2 }}
    {{- with $values.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels:
      {{- include "ringhold.release" . | nindent 6 }}
  podMetricsEndpoints:
    - port: health
      scheme: https
      tlsConfig:
        serverName: {{ include "ringhold.proxyHost" . }}
        ca:
          secret: {name: {{ include "ringhold.secret" (list . "client") }}, key: ca.crt}
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ quote $values.job }}}
        # A pod keeps its name, but not its address.
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
{{- if $values.alerts }}
{{- $rules := .Files.Get "files/alerts.yml" | replace `job="ringhold"` (printf `job="%s"` $values.job) }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "ringhold.metadata" (list . "monitoring" "") | nindent 2 }}
    {{- with $values.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  {{- /* The port that Prometheus asks does not serve the manual. */}}
  {{- regexReplaceAllLiteral "https://[{][{].*[}][}]/docs/" $rules (printf "https://%s:9443/docs/" (include "ringhold.proxyHost" .)) | fromYaml | toYaml | nindent 2 }}
{{- end }}
