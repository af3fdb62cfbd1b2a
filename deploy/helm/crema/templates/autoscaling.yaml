{{- $is_first := true }}
{{- range include "crema.workloads" . | fromJsonArray }}
{{- if and $.Values.autoscaling.enabled (gt (int .nodesMax) (int .nodes)) }}
{{- if not $is_first }}
---
{{- end }}
{{- $is_first = false }}
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ .name }}
  labels: {{- include "crema.labels" $ | nindent 4 }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: {{ .name }}}
  minReplicas: {{ .nodes }}
  maxReplicas: {{ .nodesMax }}
  metrics:
    - type: Pods
      pods:
        metric: {name: crema_cluster_load}
        target: {type: AverageValue, averageValue: {{ $.Values.autoscaling.load }}}
  # One node at a time: the cluster removes a departed node after cluster.removeAfterMs at the latest.
  behavior:
    scaleUp: {policies: [{type: Pods, value: 1, periodSeconds: 60}]}
    scaleDown: {policies: [{type: Pods, value: 1, periodSeconds: 180}]}
{{- end }}
{{- end }}
