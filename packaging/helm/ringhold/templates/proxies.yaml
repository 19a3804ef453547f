{{- $name := include "ringhold.name" . }}
{{- $values := .Values.proxy }}
{{- $selector := include "ringhold.selector" (list . "proxy") }}
{{- $sentinelPorts := include "ringhold.sentinelPorts" . | fromYaml }}
apiVersion: v1
kind: Service
metadata:
  {{- include "ringhold.metadata" (list . "proxy" "") | nindent 2 }}
  annotations: {{ toJson $values.service.annotations }}
spec:
  type: {{ $values.service.type }}
  selector:
    {{- $selector | nindent 4 }}
  ports:
    - {name: resp, port: 9443, targetPort: resp}
    - {name: one-redis, port: 9442, targetPort: one-redis}
    {{- range $port, $number := $sentinelPorts }}
    - {name: {{ $port }}, port: {{ $number }}, targetPort: {{ $port }}}
    {{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "ringhold.metadata" (list . "proxy" "proxy") | nindent 2 }}
spec:
  replicas: {{ int $values.count }}
  strategy:
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "ringhold.podLabels" (list . $selector $values) | nindent 8 }}
      annotations: {{ toJson $values.podAnnotations }}
    spec:
      {{- include "ringhold.pod" . | nindent 6 }}
      {{- include "ringhold.placement" $values | indent 6 }}
      {{- include "ringhold.spread" (merge (dict "selector" $selector) .Values.spread) | nindent 6 }}
      {{- with include "ringhold.account" . }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: {{ add $values.stopDelaySeconds 30 }}
      volumes:
        {{- include "ringhold.certs" (list . "server") | nindent 8 }}
        - {name: servers, configMap: {name: {{ $name }}-servers}}
        {{- with .Values.passwordSecret }}
        - {name: passwords, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
        {{- end }}
        {{- with include "ringhold.usersSecret" . }}
        - {name: users, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
        {{- end }}
        {{- include "ringhold.items" $values.extraVolumes | indent 8 }}
      containers:
        - name: proxy
          {{- include "ringhold.container" . | nindent 10 }}
          command: [ringhold-proxy]
          args:
            - --servers=/ringhold/servers/servers.json
            - "--addr={{ .Values.listenOn }}:9443"
            - "--one-redis={{ .Values.listenOn }}:9442"
            - "--health-addr={{ .Values.listenOn }}:9441"
            - "--advertise={{ $values.advertise | default (printf "%s:9443" (include "ringhold.proxyHost" .)) }}"
            - --stop-delay={{ int $values.stopDelaySeconds }}s
            {{- if $sentinelPorts }}
            - "--sentinel={{ .Values.listenOn }}:{{ $sentinelPorts.sentinel }}"
            - {{ printf "--sentinel-name=%s" $values.sentinelName | quote }}
            {{- end }}
            {{- if .Values.passwordSecret }}
            - --client-auth=optional
            - --password-file=/ringhold/passwords/passwords
            {{- end }}
            {{- if include "ringhold.usersSecret" . }}
            - --acl-file=/ringhold/users/users.acl
            {{- end }}
            {{- include "ringhold.args" $values.extraArgs | indent 12 }}
          env:
            - {name: RINGHOLD_ADDR, value: "localhost:9443"}
          ports:
            - {name: resp, containerPort: 9443}
            - {name: one-redis, containerPort: 9442}
            - {name: health, containerPort: 9441}
            {{- range $port, $number := $sentinelPorts }}
            - {name: {{ $port }}, containerPort: {{ $number }}}
            {{- end }}
          {{- include "ringhold.probes" . | nindent 10 }}
          resources: {{ toJson $values.resources }}
          # Folders, not files: only those follow a change.
          volumeMounts:
            - {name: certs, mountPath: /ringhold/certs, readOnly: true}
            - {name: servers, mountPath: /ringhold/servers, readOnly: true}
            {{- if .Values.passwordSecret }}
            - {name: passwords, mountPath: /ringhold/passwords, readOnly: true}
            {{- end }}
            {{- if include "ringhold.usersSecret" . }}
            - {name: users, mountPath: /ringhold/users, readOnly: true}
            {{- end }}
            {{- include "ringhold.items" $values.extraVolumeMounts | indent 12 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "ringhold.metadata" (list . "proxy" "proxy") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
