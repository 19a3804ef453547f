{{/*
The spec of a pod that uses the bucket, up to and with the settings of its one container. It takes a dict with `top`, `account`, `key`
(the Secret with the archive's key; may be empty) and optionally `hasToken` and `env`.
*/}}
{{- define "ringhold.bucketTool" -}}
{{- $values := .top.Values -}}
{{- $volumes := $values.backup.extraVolumes | default list -}}
{{- $mounts := $values.backup.extraVolumeMounts | default list -}}
{{- with .key -}}
{{- $volumes = append $volumes (dict "name" "archive-key" "secret" (dict "secretName" . "defaultMode" 0440)) -}}
{{- $mounts = append $mounts (dict "name" "archive-key" "mountPath" "/ringhold/archive" "readOnly" true) -}}
{{- end -}}
{{ include "ringhold.tool" (merge (dict "role" "admin" "volumes" $volumes "mounts" $mounts) .) }}
      {{- include "ringhold.items" .env | indent 6 }}
      {{- with $values.s3.endpoint }}
      {{- /* AWS_ENDPOINT_URL would also get a role's identity token, which is meant for STS. */}}
      - {name: AWS_ENDPOINT_URL_S3, value: {{ quote . }}}
      {{- end }}
      {{- with $values.s3.region }}
      - {name: AWS_REGION, value: {{ quote . }}}
      {{- end }}
    {{- if $values.s3.secret }}
    envFrom:
      - secretRef: {name: {{ quote $values.s3.secret }}}
    {{- else if not (include "ringhold.bucketAccount" .top) }}
    {{- fail "s3.secret must name a Secret with the keys of the bucket, or backup.serviceAccount an account with a role" }}
    {{- end }}
    resources: {{ toJson $values.backup.resources }}
{{- end -}}

{{/* Of the same dict: the flags by which `ringhold` opens the archive, as items of a list. */}}
{{- define "ringhold.bucketArgs" -}}
{{- if .top.Values.s3.hostStyle }}
- --s3-host-style
{{- end }}
{{- if .key }}
- --encryption-key=/ringhold/archive/key
{{- end }}
{{- end -}}
