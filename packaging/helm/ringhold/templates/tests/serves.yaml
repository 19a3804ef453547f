apiVersion: v1
kind: Pod
metadata:
  {{- include "ringhold.metadata" (list . "test" "test") | nindent 2 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  restartPolicy: Never
  {{- include "ringhold.tool" (list . (include "ringhold.usersSecret" . | empty | ternary "client" "admin")) | nindent 2 }}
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
