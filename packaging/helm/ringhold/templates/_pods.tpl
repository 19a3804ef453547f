{{/* What the spec of every pod has. */}}
{{- define "ringhold.pod" -}}
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
{{- end -}}

{{/* Of `dataServer` or `proxy`: where its pods may run. */}}
{{- define "ringhold.placement" -}}
{{- range $key, $value := pick . "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end -}}

{{/* (list . SELECTOR) */}}
{{- define "ringhold.spread" -}}
{{- $spread := (first .).Values.spread -}}
{{- $selector := last . -}}
topologySpreadConstraints:
  {{- range $key, $strictness := dict "kubernetes.io/hostname" $spread.nodes "topology.kubernetes.io/zone" $spread.zones }}
  - topologyKey: {{ $key }}
    maxSkew: 1
    whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" (eq $strictness "required") }}
    nodeTaintsPolicy: Honor
    labelSelector:
      matchLabels:
        {{- $selector | nindent 8 }}
  {{- end }}
{{- end -}}

{{/* What every container has. */}}
{{- define "ringhold.container" -}}
image: {{ printf "%s:%s" .Values.image.repository (toString .Values.image.tag) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext: {{ toJson .Values.securityContext }}
terminationMessagePolicy: FallbackToLogsOnError
{{- end -}}

{{/* A server may take an hour to load its keys, and a command may keep it busy for a minute or two. */}}
{{- define "ringhold.probes" -}}
startupProbe:
  httpGet: {scheme: HTTPS, port: health, path: /healthz}
  periodSeconds: 2
  timeoutSeconds: 5
  failureThreshold: 1800
livenessProbe:
  httpGet: {scheme: HTTPS, port: health, path: /healthz}
  periodSeconds: 20
  timeoutSeconds: 10
  failureThreshold: 15
readinessProbe:
  httpGet: {scheme: HTTPS, port: health, path: /readyz/self}
  periodSeconds: 3
  timeoutSeconds: 5
{{- end -}}

{{/* (list . ROLE): the volume `certs`, with the names that the programs look for. `ringhold` uses the same certificate. */}}
{{- define "ringhold.certs" -}}
- name: certs
  secret:
    secretName: {{ include "ringhold.secret" . }}
    defaultMode: 0440
    items:
      - {key: ca.crt, path: ca.crt}
      {{- range list (last .) "client" | uniq }}
      - {key: tls.crt, path: {{ . }}.crt}
      - {key: tls.key, path: {{ . }}.key}
      {{- end }}
{{- end -}}

{{/* Further flags, as items of a list. */}}
{{- define "ringhold.args" -}}
{{- range . }}
- {{ if kindIs "float64" . }}{{ int64 . | quote }}{{ else }}{{ quote . }}{{ end }}
{{- end }}
{{- end -}}

{{/* (list . ROLE): the spec of a pod that runs a tool, up to and with the settings of its one container. */}}
{{- define "ringhold.tool" -}}
{{- $top := first . -}}
{{ include "ringhold.pod" $top }}
{{- include "ringhold.placement" (omit $top.Values.proxy "affinity") }}
automountServiceAccountToken: false
volumes:
  {{- include "ringhold.certs" . | nindent 2 }}
  - {name: work, emptyDir: {}}
containers:
  - name: ringhold
    {{- include "ringhold.container" $top | nindent 4 }}
    volumeMounts:
      - {name: certs, mountPath: /ringhold/certs, readOnly: true}
      - {name: work, mountPath: /var/tmp}
    env:
      - {name: RINGHOLD_ADDR, value: "{{ include "ringhold.proxyHost" $top }}:9443"}
      - {name: TMPDIR, value: /var/tmp}
{{- end -}}

{{/* Continues "ringhold.tool" for a container that uses the bucket. */}}
{{- define "ringhold.bucket" -}}
{{- with .Values.s3.endpoint }}
  - {name: AWS_ENDPOINT_URL, value: {{ quote . }}}
{{- end }}
{{- with .Values.s3.region }}
  - {name: AWS_REGION, value: {{ quote . }}}
{{- end }}
envFrom:
  - secretRef: {name: {{ required "s3.secret must name a Secret with the keys of the bucket" .Values.s3.secret | quote }}}
resources: {{ toJson .Values.backup.resources }}
{{- end -}}

{{- define "ringhold.smallResources" -}}
resources:
  requests: {cpu: 50m, memory: 32Mi}
  limits: {memory: 256Mi}
{{- end -}}

{{/* The first items of a command that waits up to ten minutes for all shards, and then gives the other items to `ringhold`. */}}
{{- define "ringhold.whenReady" -}}
- bash
- -c
- for _ in {1..300}; do ringhold READY && break; sleep 2; done; exec ringhold "$@"
- bash
{{- end -}}
