{{- if .Values.autoscaling.enabled }}
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "crema.labels" . | nindent 4 }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: {{ .Release.Name }}}
  minReplicas: {{ .Values.nodes }}
  maxReplicas: {{ .Values.autoscaling.nodesMax }}
  metrics:
    - type: Pods
      pods:
        metric: {name: crema_cluster_load}
        target: {type: AverageValue, averageValue: {{ .Values.autoscaling.load }}}
  # One node at a time: the cluster removes a departed node after cluster.removeAfterMs.
  behavior:
    scaleUp: {policies: [{type: Pods, value: 1, periodSeconds: 60}]}
    scaleDown: {policies: [{type: Pods, value: 1, periodSeconds: 180}]}
{{- end }}
