{{/*
The scheduler lets a pod onto a node, or into a zone, that has no more of its kind than the emptiest one. `nodeTaintsPolicy` decides
whether one that is drained or unreachable counts. If it does not, the emptiest node may have a replica already, and a second joins
it, for as long as its volume lasts. So for replicas it counts. A proxy has no volume, and should move.

It takes a dict with `selector`, the strictness for `nodes` and `zones`, and, for a shard, its number of `replicas`.
*/}}
{{- define "ringhold.spread" -}}
topologySpreadConstraints:
  {{- range $key, $strictness := dict "kubernetes.io/hostname" .nodes "topology.kubernetes.io/zone" .zones }}
  {{- $waits := ne $strictness "preferred" }}
  - topologyKey: {{ $key }}
    maxSkew: 1
    whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" $waits }}
    nodeTaintsPolicy: {{ if and $waits $.replicas }}Ignore{{ else }}Honor{{ end }}
    {{- if and (eq $strictness "always") $.replicas }}
    minDomains: {{ $.replicas }}
    {{- end }}
    labelSelector:
      matchLabels:
        {{- $.selector | nindent 8 }}
  {{- end }}
{{- end -}}

{{/*
(list . SHARD): not empty if `required` has to be put off for this shard, because a laxer rule has let two of its replicas onto one
node. One of them might never start again: its volume may hold it there, or there may be no other node.
*/}}
{{- define "ringhold.isCrowded" -}}
{{- $top := first . -}}
{{- $name := printf "%s-%s" (include "ringhold.name" $top) (last .) -}}
{{- $set := and (eq $top.Values.spread.nodes "required") (lookup "apps/v1" "StatefulSet" $top.Release.Namespace $name) -}}
{{- if and $set (not (contains `"nodeTaintsPolicy":"Ignore"` ($set.spec.template.spec.topologySpreadConstraints | default list | first | toJson))) -}}
{{- $nodes := list -}}
{{- range until (min $set.spec.replicas (include "ringhold.replicas" $top) | int) -}}
{{- with dig "spec" "nodeName" "" (lookup "v1" "Pod" $top.Release.Namespace (printf "%s-%d" $name .)) -}}
{{- $nodes = append $nodes . -}}
{{- end -}}
{{- end -}}
{{- if lt (len (uniq $nodes)) (len $nodes) }}yes{{ end -}}
{{- end -}}
{{- end -}}

{{/*
(list . SELECTOR): dataServer.affinity, plus a rule that keeps a durable shard on one architecture, since replicas on different
ones refuse each other. The scheduler exempts the shard's first pod.
*/}}
{{- define "ringhold.shardAffinity" -}}
{{- $values := (first .).Values -}}
{{- $affinity := deepCopy ($values.dataServer.affinity | default dict) -}}
{{- if not $values.cache -}}
{{- $required := "requiredDuringSchedulingIgnoredDuringExecution" -}}
{{- $pods := $affinity.podAffinity | default dict -}}
{{- /* A pod must match all required rules at once, so next to a rule for other pods this one could never be met. */ -}}
{{- if not (get $pods $required) -}}
{{- $rule := dict "topologyKey" "kubernetes.io/arch" "labelSelector" (dict "matchLabels" (fromYaml (last .))) -}}
{{- $_ := set $affinity "podAffinity" (set $pods $required (list $rule)) -}}
{{- end -}}
{{- end -}}
{{- toJson $affinity -}}
{{- end -}}
