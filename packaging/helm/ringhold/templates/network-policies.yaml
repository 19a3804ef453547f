{{- if .Values.networkPolicy.enabled }}
{{- $release := dict "podSelector" (dict "matchLabels" (include "ringhold.release" . | fromYaml)) }}
{{- $clients := .Values.networkPolicy.clients }}
{{- range $component, $from := dict "data" (list $release) "proxy" (ternary list (append $clients $release) (empty $clients)) }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "ringhold.metadata" (list $ $component $component) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "ringhold.selector" (list $ $component) | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 9443}{{ if eq $component "proxy" }}, {port: 9442}{{ range include "ringhold.sentinelPorts" $ | fromYaml }}, {port: {{ . }}}{{ end }}{{ end }}]
      {{- with $from }}
      from: {{ toJson . }}
      {{- end }}
    - ports: [{port: 9441}]
      {{- with $.Values.networkPolicy.monitors }}
      from: {{ toJson . }}
      {{- end }}
{{- end }}
{{- end }}
