{{- /*
Only at the install: no upgrade or rollback can ever put old keys in the place of new ones. Tools that only render the chart run the
Job after every sync, so it records its success in a ConfigMap, and does nothing from then on.
*/}}
{{- $values := .Values.restore }}
{{- if $values.from }}
{{- $name := printf "%s-restore" (include "ringhold.name" .) }}
{{- $words := join " " $values.extraArgs }}
{{- if and .Release.IsInstall (eq (trimSuffix "/" $values.from) (trimSuffix "/" .Values.backup.to)) (not (regexMatch "--cluster[= ]" $words)) }}
{{- fail "the new cluster is backed up to the archive that is restored: name the old one with restore.extraArgs={--cluster,ID}, or set backup.to after the install" }}
{{- end }}
{{- /* --users does not go with a part of the keys, or with a tenant under another name. */}}
{{- $users := ternary list (list "--users") (regexMatch "(^| )--((no-)?users|database|match)([= ]|$)|--tenant[= ][^= ]+=" $words) }}
{{- $key := ternary $values.encryptionSecret .Values.backup.encryptionSecret (kindIs "string" $values.encryptionSecret) }}
{{- $account := include "ringhold.bucketAccount" . }}
{{- $state := dict "name" "STATE" "valueFrom" (dict "configMapKeyRef" (dict "name" $name "key" "state" "optional" true)) }}
{{- $bucket := dict "top" . "account" ($account | default $name) "key" $key "hasToken" true "env" (list $state) }}
{{- $metadata := include "ringhold.metadata" (list . "restore" "restore") }}
# It has no data here, so that no sync removes what the Job has written.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- $metadata | nindent 2 }}
{{- if not $account }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- $metadata | nindent 2 }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- $metadata | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [configmaps], verbs: [patch], resourceNames: [{{ $name }}]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- $metadata | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ quote $bucket.account }}, namespace: {{ .Release.Namespace | quote }}}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- $metadata | nindent 2 }}
  annotations:
    helm.sh/hook: post-install
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  # A restore that is repeated goes on where it was.
  backoffLimit: 4
  template:
    metadata:
      labels:
        {{- include "ringhold.podLabels" (list . (include "ringhold.selector" (list . "restore")) .Values.backup) | nindent 8 }}
      annotations: {{ .Values.backup.podAnnotations | default dict | toJson }}
    spec:
      restartPolicy: Never
      {{- include "ringhold.bucketTool" $bucket | nindent 6 }}
          command:
            - bash
            - -euo
            - pipefail
            - -c
            - |
              if [[ ${STATE-} == restored ]]; then
                echo "This release has been restored already. Remove restore.from from its values."
                exit
              fi
              record() {
                local account=/var/run/secrets/kubernetes.io/serviceaccount host=$KUBERNETES_SERVICE_HOST
                [[ $host != *:* ]] || host=[$host]
                # In a file, so that it is in no list of processes.
                echo "Authorization: Bearer $(<$account/token)" >"$TMPDIR/authorization"
                curl --silent --show-error --fail --max-time 30 --retry 5 --cacert $account/ca.crt --header "@$TMPDIR/authorization" \
                  --request PATCH --header 'Content-Type: application/merge-patch+json' --data "{\"data\": {\"state\": \"$1\"}}" \
                  "https://$host:$KUBERNETES_SERVICE_PORT/api/v1/namespaces/{{ .Release.Namespace }}/configmaps/{{ $name }}" >"$TMPDIR/reply"
              }
              {{ include "ringhold.awaitShards" . }}
              # A Job that could not record its success must not begin.
              record begun
              # An earlier pod may have completed the restore, and clients may have deleted some of its keys since.
              { ringhold "$@" 2>&1 >&3 | tee "$TMPDIR/log" >&2; } 3>&1 || grep -q 'The cluster now lacks' "$TMPDIR/log"
              record restored
            - bash
            {{- include "ringhold.args" (concat (list "restore" $values.from) $users) | indent 12 }}
            {{- include "ringhold.bucketArgs" $bucket | indent 12 }}
            {{- include "ringhold.args" $values.extraArgs | indent 12 }}
{{- end }}
