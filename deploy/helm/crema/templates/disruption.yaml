{{- if or (gt (int .Values.nodes) 1) .Values.microservices }}
# Machines are drained one at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "crema.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "crema.nodes" . | nindent 6 }}
{{- end }}
