{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "crema.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: crema
      app.kubernetes.io/instance: {{ .Release.Name }}
      app.kubernetes.io/component: {{ if .Values.microservices }}nodes{{ else }}api{{ end }}
  endpoints:
    - port: http
      path: /actuator/prometheus
      interval: {{ .Values.serviceMonitor.interval }}
      scheme: {{ include "crema.scheme" . }}
      {{- with index .Values.secretFiles "http.managementTokenFile" }}
      authorization:
        credentials: {name: {{ .secret }}, key: {{ .key }}}
      {{- end }}
      {{- if eq (include "crema.scheme" .) "https" }}
      tlsConfig:
        serverName: {{ .Release.Name }}
        {{- with .Values.httpAuthority }}
        ca: {secret: {name: {{ .secret }}, key: {{ .key }}}}
        {{- end }}
      {{- end }}
{{- end }}
