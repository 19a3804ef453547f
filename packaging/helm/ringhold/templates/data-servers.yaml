{{- $name := include "ringhold.name" . }}
{{- $replicas := int (include "ringhold.replicas" .) }}
{{- $values := .Values.dataServer }}
# Gives each pod a name. Replicas must find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  {{- include "ringhold.metadata" (list . "data" "data") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "ringhold.selector" (list . "data") | nindent 4 }}
  ports:
    - {name: resp, port: 9443}
{{- range $number := until (int .Values.shards) }}
{{- $shard := printf "s%d" $number }}
{{- $selector := printf "%s\nringhold/shard: %s" (include "ringhold.selector" (list $ "data")) $shard }}
{{- $nodes := ternary $.Values.spread.nodes "preferred" (include "ringhold.isCrowded" (list $ $shard) | empty) }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "ringhold.metadata" (list $ "data" $shard) | nindent 2 }}
spec:
  serviceName: {{ $name }}-data
  replicas: {{ $replicas }}
  # No replica is ready before a majority runs.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "ringhold.podLabels" (list $ $selector $values) | nindent 8 }}
      annotations: {{ toJson $values.podAnnotations }}
    spec:
      {{- include "ringhold.pod" $ | nindent 6 }}
      {{- include "ringhold.placement" (omit $values "affinity") | indent 6 }}
      affinity: {{ include "ringhold.shardAffinity" (list $ $selector) }}
      {{- include "ringhold.spread" (dict "selector" $selector "nodes" $nodes "zones" $.Values.spread.zones "replicas" $replicas) | nindent 6 }}
      {{- with include "ringhold.account" $ }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: {{ int $values.terminationGracePeriodSeconds }}
      volumes:
        {{- include "ringhold.certs" (list $ "server") | nindent 8 }}
        {{- include "ringhold.items" $values.extraVolumes | indent 8 }}
      containers:
        - name: dataserver
          {{- include "ringhold.container" $ | nindent 10 }}
          command: [ringhold-dataserver]
          args:
            - --name={{ $shard }}
            - "--addr={{ $.Values.listenOn }}:9443"
            - "--health-addr={{ $.Values.listenOn }}:9441"
            - --advertise=$(POD).{{ include "ringhold.dataDomain" $ }}:9443
            - --machine=$(NODE)
            - --zone
            - $(ZONE)
            {{- if and $.Values.leaderZones (not $.Values.cache) }}
            - {{ printf "--leader-zones=%s" (join "," $.Values.leaderZones) | quote }}
            {{- end }}
            - {{ ternary "--backup=/ringhold/data/backup.rh" "--data-dir=/ringhold/data/replica" $.Values.cache }}
            {{- include "ringhold.args" $values.extraArgs | indent 12 }}
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            # Empty where Kubernetes does not copy the label from the node: then each node counts as a zone.
            - {name: ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
            - {name: RINGHOLD_ADDR, value: "localhost:9443"}
          ports:
            - {name: resp, containerPort: 9443}
            - {name: health, containerPort: 9441}
          {{- include "ringhold.probes" $ | nindent 10 }}
          resources: {{ toJson $values.resources }}
          volumeMounts:
            - {name: certs, mountPath: /ringhold/certs, readOnly: true}
            - {name: data, mountPath: /ringhold/data}
            {{- include "ringhold.items" $values.extraVolumeMounts | indent 12 }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote $values.storage.size }}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "ringhold.metadata" (list $ "data" $shard) | nindent 2 }}
spec:
  # A shard of one or two replicas is down meanwhile. With 0, no node could ever be drained.
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
{{- end }}
