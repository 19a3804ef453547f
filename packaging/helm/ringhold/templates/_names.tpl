{{/* What the names of all objects begin with. A pod's label has the name of its StatefulSet, and 11 characters more. */}}
{{- define "ringhold.name" -}}
{{- $name := ternary .Release.Name (printf "%s-ringhold" .Release.Name) (contains "ringhold" .Release.Name) -}}
{{- if gt (len $name) 46 -}}
{{- fail (printf "the release's name is too long: '%s' may have 46 characters" $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{- define "ringhold.domain" -}}
{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "ringhold.proxyHost" -}}
{{ include "ringhold.name" . }}.{{ include "ringhold.domain" . }}
{{- end -}}

{{- define "ringhold.dataDomain" -}}
{{ include "ringhold.name" . }}-data.{{ include "ringhold.domain" . }}
{{- end -}}

{{/* The names in the servers' certificate, separated by spaces. */}}
{{- define "ringhold.hosts" -}}
{{- $name := include "ringhold.name" . -}}
{{- $hosts := list $name (printf "%s.%s" $name .Release.Namespace) (printf "%s.%s.svc" $name .Release.Namespace) -}}
{{- $hosts = concat $hosts (list (include "ringhold.proxyHost" .) (printf "*.%s" (include "ringhold.dataDomain" .))) -}}
{{- concat $hosts .Values.tls.extraHosts | join " " -}}
{{- end -}}

{{/* (list . ROLE): the Secret with the certificate of `server`, `client` or `admin`. */}}
{{- define "ringhold.secret" -}}
{{- $top := first . -}}
{{- $role := last . -}}
{{- if eq $top.Values.tls.source "secrets" -}}
{{- required (printf "tls.source is 'secrets', so tls.secrets.%s must name one" $role) (get $top.Values.tls.secrets $role) -}}
{{- else -}}
{{- printf "%s-%s" (include "ringhold.name" $top) $role -}}
{{- end -}}
{{- end -}}

{{- define "ringhold.replicas" -}}
{{ ternary 1 (int .Values.replicas) .Values.cache }}
{{- end -}}

{{- define "ringhold.release" -}}
app.kubernetes.io/name: ringhold
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{/* (list . COMPONENT) */}}
{{- define "ringhold.selector" -}}
{{ include "ringhold.release" (first .) }}
app.kubernetes.io/component: {{ last . }}
{{- end -}}

{{/* (list . COMPONENT NAME): the metadata of an object. The empty name is that of the release. */}}
{{- define "ringhold.metadata" -}}
{{- $top := first . -}}
name: {{ list (include "ringhold.name" $top) (last .) | compact | join "-" }}
namespace: {{ $top.Release.Namespace | quote }}
labels:
  {{- include "ringhold.selector" (initial .) | nindent 2 }}
  app.kubernetes.io/managed-by: {{ $top.Release.Service }}
  helm.sh/chart: {{ printf "%s-%s" $top.Chart.Name $top.Chart.Version | replace "+" "_" }}
{{- end -}}

{{/* The Secret that has users.acl; empty if there is none. */}}
{{- define "ringhold.usersSecret" -}}
{{- if or .Values.users .Values.tenants }}{{ include "ringhold.name" . }}-users{{ else }}{{ .Values.usersSecret }}{{ end -}}
{{- end }}

{{/* Of `serviceAccount` or `backup.serviceAccount`: not empty if the chart makes that account. */}}
{{- define "ringhold.makesAccount" -}}
{{- if and . (or .create .annotations) }}yes{{ end -}}
{{- end -}}

{{/* The service account of the servers and proxies; empty: the namespace's default. */}}
{{- define "ringhold.account" -}}
{{- $values := .Values.serviceAccount | default dict -}}
{{- $values.name | default (and (include "ringhold.makesAccount" $values) (include "ringhold.name" .)) -}}
{{- end -}}

{{/* That of the pods that use the bucket. */}}
{{- define "ringhold.bucketAccount" -}}
{{- $values := .Values.backup.serviceAccount | default dict -}}
{{- $made := and (include "ringhold.makesAccount" $values) (printf "%s-backup" (include "ringhold.name" .)) -}}
{{- $values.name | default $made | default (include "ringhold.account" .) -}}
{{- end -}}

{{/* Name: number, as YAML. The proxy derives the other ports from the first. */}}
{{- define "ringhold.sentinelPorts" -}}
{{- if .Values.proxy.sentinelName }}{sentinel: 26379, replica: 26389, sentinel-2: 26399, sentinel-3: 26409}{{ end -}}
{{- end -}}
