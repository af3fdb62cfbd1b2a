# helm test: checks readiness from a client's point of view.
apiVersion: v1
kind: Pod
metadata:
  name: {{ .Release.Name }}-health
  labels: {{- include "crema.jobs" . | nindent 4 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  {{- include "crema.pod" . | nindent 2 }}
  restartPolicy: Never
  containers:
    - name: health
      {{- include "crema.image" . | nindent 6 }}
      args: [health]
      {{- include "crema.asker" . | nindent 6 }}
  {{- include "crema.asker.volumes" . | nindent 2 }}
