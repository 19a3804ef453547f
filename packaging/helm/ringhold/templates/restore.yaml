{{- /* Only at the install: no upgrade or rollback can ever put old keys in the place of new ones. */}}
{{- $values := .Values.restore }}
{{- if $values.from }}
{{- $names := regexMatch "--cluster[= ]" (join " " $values.extraArgs) }}
{{- if and .Release.IsInstall (eq (trimSuffix "/" $values.from) (trimSuffix "/" .Values.backup.to)) (not $names) }}
{{- fail "the new cluster is backed up to the archive that is restored: name the old one with restore.extraArgs={--cluster,ID}, or set backup.to after the install" }}
{{- end }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "ringhold.metadata" (list . "restore" "restore") | nindent 2 }}
  annotations:
    helm.sh/hook: post-install
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  # A restore that is repeated goes on where it was.
  backoffLimit: 4
  template:
    metadata:
      labels:
        {{- include "ringhold.selector" (list . "restore") | nindent 8 }}
    spec:
      restartPolicy: Never
      {{- include "ringhold.tool" (list . "admin") | nindent 6 }}
          {{- include "ringhold.bucket" . | indent 10 }}
          command:
            {{- include "ringhold.whenReady" . | nindent 12 }}
            {{- include "ringhold.args" (concat (list "restore" $values.from) $values.extraArgs) | indent 12 }}
{{- end }}
