{{/* `helm upgrade --reuse-values` keeps the defaults of the earlier chart, so a value that was added since may be missing. */}}

{{/* (list . SELECTOR VALUES): the labels of a pod. Those of the selector cannot be replaced. */}}
{{- define "ringhold.podLabels" -}}
{{- merge (index . 1 | fromYaml) ((last .).podLabels | default dict) ((first .).Values.podLabels | default dict) | toYaml -}}
{{- end -}}

{{/* Items that continue a list. */}}
{{- define "ringhold.items" -}}
{{- range . }}
- {{ toJson . }}
{{- end }}
{{- end -}}

{{/* A value as text. Helm reads the numbers of a file as floats, which it would print as 2.0260301e+07. */}}
{{- define "ringhold.text" -}}
{{- if and (kindIs "float64" .) (eq (floor .) .) -}}
{{- if ge . 9007199254740992.0 }}{{ fail (printf "a number of about %v has lost its last digits: put it in quotes" .) }}{{ end -}}
{{- int64 . -}}
{{- else -}}
{{- . -}}
{{- end -}}
{{- end -}}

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

{{/* What every container has. */}}
{{- define "ringhold.container" -}}
{{- $image := .Values.image -}}
{{- if $image.digest -}}
image: "{{ $image.repository }}@{{ $image.digest }}"
{{- else -}}
image: "{{ $image.repository }}:{{ include "ringhold.text" $image.tag }}"
{{- end }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext: {{ toJson .Values.securityContext }}
terminationMessagePolicy: FallbackToLogsOnError
{{- end -}}

{{/* A server gets a day to load its keys, as under systemd, and a command may keep it busy for a minute or two. */}}
{{- define "ringhold.probes" -}}
startupProbe:
  httpGet: {scheme: HTTPS, port: health, path: /healthz}
  periodSeconds: 2
  timeoutSeconds: 5
  failureThreshold: 43200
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
    secretName: {{ include "ringhold.secret" . | quote }}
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
- {{ include "ringhold.text" . | quote }}
{{- end }}
{{- end -}}

{{/*
The spec of a pod that runs a tool, up to and with the variables of its one container. It takes a dict with `top` and `role`, and
optionally: `account`, `volumes`, `mounts`, `hasToken` for Kubernetes' API, and `mayLackCerts`.
*/}}
{{- define "ringhold.tool" -}}
{{ include "ringhold.pod" .top }}
{{- include "ringhold.placement" (omit .top.Values.proxy "affinity") }}
{{- with .account }}
serviceAccountName: {{ quote . }}
{{- end }}
automountServiceAccountToken: {{ .hasToken | default false }}
volumes:
  {{- include "ringhold.certs" (list .top .role) | nindent 2 }}
      {{- if .mayLackCerts }}
      optional: true
      {{- end }}
  - {name: work, emptyDir: {}}
  {{- include "ringhold.items" .volumes | indent 2 }}
containers:
  - name: ringhold
    {{- include "ringhold.container" .top | nindent 4 }}
    volumeMounts:
      - {name: certs, mountPath: /ringhold/certs, readOnly: true}
      - {name: work, mountPath: /var/tmp}
      {{- include "ringhold.items" .mounts | indent 6 }}
    env:
      - {name: RINGHOLD_ADDR, value: "{{ include "ringhold.proxyHost" .top }}:9443"}
      - {name: TMPDIR, value: /var/tmp}
{{- end -}}

{{- define "ringhold.smallResources" -}}
resources:
  requests: {cpu: 50m, memory: 32Mi}
  limits: {memory: 256Mi}
{{- end -}}

{{/* A line of bash that waits up to ten minutes for all shards. */}}
{{- define "ringhold.awaitShards" -}}
for _ in {1..300}; do ringhold READY && break; sleep 2; done
{{- end -}}
