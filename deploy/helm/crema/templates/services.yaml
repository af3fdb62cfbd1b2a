{{- $first := include "crema.workloads" . | fromJsonArray | first -}}
# The HTTP API, served by any ready {{ $first.part | default "node" }}.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "crema.labels" . | nindent 4 }}
    app.kubernetes.io/component: api
spec:
  selector: {{- include "crema.part" (merge (pick . "Release") $first) | nindent 4 }}
  ports:
    - {name: http, port: 8080, targetPort: http}
    {{- if .Values.kafka.enabled }}
    - {name: kafka, port: 9092, targetPort: kafka}
    {{- end }}
---
# A DNS name for each node. Nodes must find each other before any of them is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  labels: {{- include "crema.labels" . | nindent 4 }}
    {{- if .Values.microservices }}
    app.kubernetes.io/component: nodes
    {{- end }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "crema.nodes" . | nindent 4 }}
  ports:
    - {name: http, port: 8080, targetPort: http}
    {{- if .Values.kafka.enabled }}
    - {name: kafka, port: 9092, targetPort: kafka}
    {{- end }}
    {{- if .Values.cluster.secret }}
    - {name: peers, port: 7000, targetPort: peers}
    {{- end }}
