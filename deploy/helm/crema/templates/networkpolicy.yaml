{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "crema.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "crema.nodes" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: http}{{ if .Values.kafka.enabled }}, {port: kafka}{{ end }}]
      {{- if or .Values.networkPolicy.from (index .Values.settings "security.insecure") }}
      from:
        - podSelector:
            matchLabels: {{- include "crema.jobs" . | nindent 14 }}
        {{- with .Values.networkPolicy.from }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- end }}
    {{- if .Values.cluster.secret }}
    - ports: [{port: peers}]
      from:
        - podSelector:
            matchLabels: {{- include "crema.nodes" . | nindent 14 }}
    {{- end }}
{{- end }}
