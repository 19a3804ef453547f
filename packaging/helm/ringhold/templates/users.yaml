{{- if or .Values.users .Values.tenants }}
{{- if .Values.usersSecret }}
{{- fail "set usersSecret, or users and tenants, but not both" }}
{{- end }}
{{- $before := (lookup "v1" "Secret" .Release.Namespace (include "ringhold.usersSecret" .)).data | default dict }}
{{- $revisionBefore := get $before "users.acl" | b64dec | regexFind "^# revision [0-9]+" | trimPrefix "# revision " | int64 }}
{{- /* A fixed revision belongs to servers.json. In this file, it would have every change refused until it is raised. */}}
{{- $lines := list (ternary (printf "# revision %d" (max (now | unixEpoch) (add1 $revisionBefore))) "# always the newest" (empty .Values.revision)) }}
{{- range $name, $settings := .Values.tenants }}
{{- $lines = append $lines (printf "tenant %s %s" $name $settings) }}
{{- end }}
{{- range $name, $user := .Values.users }}
{{- $line := printf "user %s %s" $name $user.rules }}
{{- with $user.passwordSecret }}
{{- $data := (lookup "v1" "Secret" $.Release.Namespace .).data | default dict }}
{{- $password := get $data "password" | b64dec | trimSuffix "\n" | trimSuffix "\r" }}
{{- $password = required (printf "users.%s: Helm finds no Secret %s with the key password; where it cannot look, use usersSecret" $name .) $password }}
{{- $line = printf "%s #%s" $line (sha256sum $password) }}
{{- end }}
{{- $lines = append $lines $line }}
{{- end }}
{{- range .Values.revoked }}
{{- $lines = append $lines (printf "revoke %s" .) }}
{{- end }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "ringhold.metadata" (list . "proxy" "users") | nindent 2 }}
data:
  users.acl: {{ printf "%s\n" (join "\n" $lines) | b64enc }}
{{- else if .Values.revoked }}
{{- fail "revoked needs users or tenants; without them, use `ringhold revoke`" }}
{{- end }}
