{{- $s := .Values.settings }}
{{- $drain_ms := add (index $s "http.drainDelayMs" | default 5000) (index $s "http.drainTimeoutMs" | default 30000) }}
{{- $probe := dict "port" "http" "scheme" (include "crema.scheme" . | upper) }}
{{- $checksum := include "crema.checksum" . }}
{{- range $index, $workload := include "crema.workloads" . | fromJsonArray }}
{{- with merge (pick $ "Values" "Release" "Chart") $workload }}
{{- if $index }}
---
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .name }}
  labels: {{- include "crema.labels" . | nindent 4 }}
spec:
  replicas: {{ include "crema.replicas" . }}
  serviceName: {{ .Release.Name }}-nodes
  # A cluster bootstraps only once all nodes run, so an ordered start would never finish.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "crema.part" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "crema.part" . | nindent 8 }}
      annotations:
        checksum/settings: {{ $checksum }}
    spec:
      {{- include "crema.pod" . | nindent 6 }}
      # On SIGTERM, a node reports not ready, finishes its requests and transfers its leadership.
      terminationGracePeriodSeconds: {{ add (div $drain_ms 1000) 20 }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.spread "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "crema.part" . | nindent 18 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "crema.part" . | nindent 20 }}
          {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: crema
          {{- include "crema.image" . | nindent 10 }}
          args: [serve, {{ .Values.system }}]
          env:
            - {name: CREMA_CONFIG, value: /etc/crema/settings/settings.json}
            {{- if .Values.cluster.secret }}
            - {name: CREMA_CLUSTER__NODE, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: CREMA_CLUSTER__ADVERTISE, value: "$(CREMA_CLUSTER__NODE).{{ .Release.Name }}-nodes:7000"}
            - {name: CREMA_CLUSTER__CERTIFICATE_FILE, value: /etc/crema/peers/$(CREMA_CLUSTER__NODE).pem}
            - {name: CREMA_CLUSTER__KEY_FILE, value: /etc/crema/peers/$(CREMA_CLUSTER__NODE)-key.pem}
            {{- end }}
            {{- with .contexts }}
            - {name: CREMA_CLUSTER__CONTEXTS, value: {{ join "," . | quote }}}
            {{- end }}
            {{- if .Values.kafka.enabled }}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: CREMA_KAFKA__LISTEN, value: "0.0.0.0:9092"}
            - {name: CREMA_KAFKA__ADVERTISE, value: "$(POD_NAME).{{ .Release.Name }}-nodes.$(POD_NAMESPACE).svc:9092"}
            {{- end }}
          ports:
            - {name: http, containerPort: 8080}
            {{- if .Values.kafka.enabled }}
            - {name: kafka, containerPort: 9092}
            {{- end }}
            {{- if .Values.cluster.secret }}
            - {name: peers, containerPort: 7000}
            {{- end }}
          # Recovery may take long. A node that is waiting for its peers is alive, and a restart would not help.
          startupProbe:
            httpGet: {{- merge (dict "path" "/actuator/health/liveness") $probe | toYaml | nindent 14 }}
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: {{- merge (dict "path" "/actuator/health/liveness") $probe | toYaml | nindent 14 }}
            periodSeconds: 10
            timeoutSeconds: 5
          # No node is ready during an election. It takes a second or two, and requests wait, so allow three failures.
          readinessProbe:
            httpGet: {{- merge (dict "path" "/actuator/health/readiness") $probe | toYaml | nindent 14 }}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: logs, mountPath: /data/logs}
            - {name: settings, mountPath: /etc/crema/settings, readOnly: true}
            {{- if .Values.secretFiles }}
            - {name: files, mountPath: /etc/crema/files, readOnly: true}
            {{- end }}
            {{- if .Values.cluster.secret }}
            - {name: peers, mountPath: /etc/crema/peers, readOnly: true}
            {{- end }}
      volumes:
        - name: settings
          configMap: {name: {{ .Release.Name }}}
        {{- if .Values.secretFiles }}
        - name: files
          projected:
            defaultMode: 0440
            sources:
              {{- range $name, $from := .Values.secretFiles }}
              - secret: {name: {{ $from.secret }}, items: [{key: {{ $from.key }}, path: {{ $name }}}]}
              {{- end }}
        {{- end }}
        {{- with .Values.cluster.secret }}
        - name: peers
          secret: {secretName: {{ . }}, defaultMode: 0440}
        {{- end }}
  volumeClaimTemplates:
    {{- range $name, $volume := .Values.storage }}
    - metadata:
        name: {{ $name }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $volume.class }}
        storageClassName: {{ . }}
        {{- end }}
        resources: {requests: {storage: {{ $volume.size }}}}
    {{- end }}
{{- end }}
{{- end }}
