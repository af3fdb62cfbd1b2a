{{- include "crema.check" . }}
{{- $settings := deepCopy .Values.settings }}
{{- if not (hasKey $settings "http.drainDelayMs") }}
{{- /* Gives all machines time to stop routing requests to this pod. */}}
{{- $_ := set $settings "http.drainDelayMs" 5000 }}
{{- end }}
{{- if and .Values.microservices (not (hasKey $settings "runtime.requestTimeoutMs")) }}
{{- /* Requests wait for a microservice while its only pod is replaced. */}}
{{- $_ := set $settings "runtime.requestTimeoutMs" 20000 }}
{{- end }}
{{- if and (index $settings "security.insecure") (not (hasKey $settings "security.allowedHosts")) }}
{{- /* Not NAME.NAMESPACE: a namespace such as "dev" is also a public top-level domain. */}}
{{- $hosts := list .Release.Name (printf ".%s-nodes" .Release.Name) ".svc" ".svc.cluster.local" }}
{{- if .Values.ingress.enabled }}{{ $hosts = append $hosts (trimPrefix "*" .Values.ingress.host) }}{{ end }}
{{- $_ := set $settings "security.allowedHosts" $hosts }}
{{- end }}
{{- range $name, $_ := .Values.secretFiles }}
{{- $_ := set $settings $name (printf "/etc/crema/files/%s" $name) }}
{{- end }}
{{- if .Values.cluster.secret }}
{{- $_ := set $settings "cluster.listen" "0.0.0.0:7000" }}
{{- $_ := set $settings "cluster.shards" (int (include "crema.shards" .)) }}
{{- $_ := set $settings "cluster.authorityFile" "/etc/crema/peers/authority.pem" }}
{{- $join := list }}
{{- $groups := list }}
{{- range $workload := include "crema.workloads" . | fromJsonArray }}
{{- range $number := until (int .nodes) }}
{{- $join = append $join (printf "%s-%d.%s-nodes:7000" $workload.name $number $.Release.Name) }}
{{- end }}
{{- if and (not .reservedRange) (rest (.contexts | default list)) }}{{ $groups = append $groups (join "+" .contexts) }}{{ end }}
{{- end }}
{{- $added := list }}
{{- range $place := until (int .Values.reservedShardRanges) }}
{{- range include "crema.workloads" $ | fromJsonArray }}
{{- if eq (int .reservedRange) (add1 $place) }}{{ $added = append $added (join "+" .contexts) }}{{ end }}
{{- end }}
{{- end }}
{{- with $added }}{{ $_ := set $settings "cluster.addedMicroservices" . }}{{ end }}
{{- if .Values.microservices }}{{ $_ := set $settings "cluster.reservedShardRanges" (int .Values.reservedShardRanges) }}{{ end }}
{{- with $groups }}{{ $_ := set $settings "cluster.microservices" . }}{{ end }}
{{- if gt (len $join) 1 }}
{{- $_ := set $settings "cluster.join" $join }}
{{- if not (hasKey $settings "cluster.removeAfterMs") }}
{{- /* Applies only to additional nodes. A pod that moves to another machine may take a while. */}}
{{- $_ := set $settings "cluster.removeAfterMs" 120000 }}
{{- end }}
{{- end }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "crema.labels" . | nindent 4 }}
data:
  settings.json: |
    {{- toPrettyJson $settings | nindent 4 }}
