{{- /* servers.json, and the Job that applies it before Helm deletes the pods that it no longer lists. */}}
{{- $name := include "ringhold.name" . }}
{{- $replicas := int (include "ringhold.replicas" .) }}
{{- $shape := dict "shards" (toString (int .Values.shards)) "replicas" (toString $replicas) "cache" (toString .Values.cache) "domain" (include "ringhold.dataDomain" .) }}
{{- $settings := .Values.shardSettings | default dict }}
{{- $weight := 0 }}
{{- range $settings }}
{{- $weight = max $weight (default dict .).weight }}
{{- end }}
{{- if $settings }}
{{- $_ := set $shape "settings" (toJson $settings | sha256sum) }}
{{- end }}
{{- $servers := list }}
{{- range $shard := until (int .Values.shards) }}
{{- $addresses := list }}
{{- range $replica := until $replicas }}
{{- $addresses = append $addresses (printf "%s-s%d-%d.%s:9443" $name $shard $replica $shape.domain) }}
{{- end }}
{{- $server := dict "name" (printf "s%d" $shard) "replicas" $addresses }}
{{- $server = merge $server (get $settings $server.name | default dict) }}
{{- if $weight }}
{{- $_ := set $server "weight" ($server.weight | default $weight | int) }}
{{- end }}
{{- $servers = append $servers $server }}
{{- end }}
{{- /* Empty at the install, and for tools that only render. */}}
{{- $before := (lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-servers" $name)).data | default dict }}
{{- $shapeBefore := $before.shape | default "{}" | fromJson }}
{{- $fixed := pick $shape "cache" "domain" }}
{{- $refusal := "`cache` and `clusterDomain` cannot be changed: install another release, and restore a backup into it" }}
{{- range $key, $value := $fixed }}
{{- if and $shapeBefore (ne (get $shapeBefore $key) $value) }}
{{- fail $refusal }}
{{- end }}
{{- end }}
{{- $revisionBefore := (get $before "servers.json" | default "{}" | fromJson).revision | int64 }}
{{- $revision := .Values.revision | default (max (now | unixEpoch) (add1 $revisionBefore)) | int64 }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "ringhold.metadata" (list . "proxy" "servers") | nindent 2 }}
data:
  shape: {{ toJson $shape | quote }}
  servers.json: |
    {{- dict "revision" $revision "servers" $servers | toPrettyJson | nindent 4 }}
{{- /* An upgrade that changes no server must be possible while the cluster is down: it may be the repair. */}}
{{- $hooks := ternary (list "rollback") (list "upgrade" "rollback") (eq (toJson $shapeBefore) (toJson $shape)) }}
{{- /* A hook runs before all other objects exist, such as a service account, or the Certificate behind a Secret. */}}
{{- $account := and (include "ringhold.makesAccount" .Values.serviceAccount | not) (include "ringhold.account" .) }}
{{- $tool := dict "top" . "role" "admin" "account" $account "mayLackCerts" true }}
{{- range $hook := $hooks }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "ringhold.metadata" (list $ "resize" (printf "resize-%s" $hook)) | nindent 2 }}
  annotations:
    helm.sh/hook: pre-{{ $hook }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 4
  template:
    metadata:
      labels:
        {{- include "ringhold.podLabels" (list $ (include "ringhold.selector" (list $ "resize")) dict) | nindent 8 }}
    spec:
      restartPolicy: Never
      {{- include "ringhold.tool" $tool | nindent 6 }}
            - {name: SHAPE, valueFrom: {configMapKeyRef: {name: {{ $name }}-servers, key: shape, optional: true}}}
          {{- include "ringhold.smallResources" $ | nindent 10 }}
          command:
            - bash
            - -euo
            - pipefail
            - -c
            - |
              # A tool that only renders the chart could not compare these with what is installed.
              {{- range $key, $value := $fixed }}
              [[ -z ${SHAPE-} || $SHAPE == *'{{ toJson $key }}:{{ toJson $value }}'* ]] || { echo '{{ $refusal }}' >&2; exit 1; }
              {{- end }}
              {{- if eq $hook "upgrade" }}
              {{- if $.Release.IsInstall }}
              # Tools that only render the chart run this at every sync, also at the first.
              case ${SHAPE-} in '' | '{{ toJson $shape }}') exit ;; esac
              {{- end }}
              revision={{ $revision }}
              {{- else }}
              # The revision of the earlier release would be refused.
              revision=$(ringhold cluster show | sed -n 's/^ *"revision": \([0-9]*\).*/\1/p')
              let revision+=1
              {{- end }}
              printf '{"revision": %s, "servers": %s}' "$revision" '{{ toJson $servers }}' >/var/tmp/servers.json
              ringhold cluster apply /var/tmp/servers.json --wait-removed
{{- end }}
