apiVersion: v1
kind: Pod
metadata:
  {{- merge (include "ringhold.metadata" (list . "test" "test") | fromYaml) (dict "labels" (.Values.podLabels | default dict)) | toYaml | nindent 2 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  restartPolicy: Never
  {{- /* A restore may have brought users, too. */}}
  {{- $role := or (include "ringhold.usersSecret" .) .Values.restore.from | empty | ternary "client" "admin" }}
  {{- include "ringhold.tool" (dict "top" . "role" $role "account" (include "ringhold.account" .)) | nindent 2 }}
      {{- include "ringhold.smallResources" . | nindent 6 }}
      command:
        - bash
        - -exc
        - |
          ringhold READY
          key=ringhold-helm-test:$SRANDOM
          ringhold SET "$key" written EX 60
          test "$(ringhold GETDEL "$key")" = written
          ringhold status
