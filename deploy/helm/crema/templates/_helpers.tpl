{{/* Everything is named after the release. */}}
{{- define "crema.labels" -}}
app.kubernetes.io/name: crema
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
{{- end }}

{{/* The pods that are nodes, and not jobs. */}}
{{- define "crema.nodes" -}}
app.kubernetes.io/name: crema
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/component: node
{{- end }}

{{- define "crema.shards" -}}
{{ .Values.shards | default (empty .Values.microservices | ternary 24 1) }}
{{- end }}

{{/* The StatefulSets, as a JSON array: one, or the gateways and one for each microservice. `part` is empty without microservices. */}}
{{- define "crema.workloads" -}}
{{- $first := dict "name" .Release.Name "part" "" "nodes" .Values.nodes "extraNodes" .Values.extraNodes "nodesMax" .Values.autoscaling.nodesMax }}
{{- if .Values.microservices }}
{{- $first = merge (dict "name" (printf "%s-gateway" .Release.Name) "part" "gateway" "contexts" (list "none")) $first }}
{{- end }}
{{- $all := list $first }}
{{- range $name, $own := .Values.microservices }}
{{- $all = append $all (dict "name" (printf "%s-%s" $.Release.Name (lower $name)) "part" $name "contexts" (prepend ($own.with | default list) $name)
      "nodes" ($own.nodes | default 1) "extraNodes" ($own.extraNodes | default 0) "imageTag" $own.imageTag "reservedRange" $own.reservedRange
      "nodesMax" ($own.nodesMax | default (max ($own.nodes | default 1) (include "crema.shards" $)))) }}
{{- end }}
{{- toJson $all }}
{{- end }}

{{/* A change of it restarts all pods. Running nodes need not know of an added microservice, so it is left out. */}}
{{- define "crema.checksum" -}}
{{- $values := deepCopy .Values }}
{{- range $name, $own := .Values.microservices }}
{{- if $own.reservedRange }}{{ $_ := unset $values.microservices $name }}{{ end }}
{{- end }}
{{- include (print .Template.BasePath "/configmap.yaml") (set (pick . "Release" "Chart") "Values" $values) | sha256sum }}
{{- end }}

{{/* The pods of one StatefulSet. Takes the chart's context with `part`. */}}
{{- define "crema.part" -}}
{{ include "crema.nodes" . }}
{{- with .part }}
crema/microservice: {{ . }}
{{- end }}
{{- end }}

{{- define "crema.jobs" -}}
app.kubernetes.io/name: crema
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/component: job
{{- end }}

{{- define "crema.image" -}}
image: {{ .Values.image.repository }}:{{ .imageTag | default .Values.image.tag | default .Chart.AppVersion }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "crema.pod" -}}
automountServiceAccountToken: false
{{- with .Values.serviceAccountName }}
serviceAccountName: {{ . }}
{{- end }}
# Otherwise Kubernetes sets CREMA_PORT and others for the Services here, which look like settings.
enableServiceLinks: false
{{- with .Values.image.pullSecrets }}
imagePullSecrets: {{- toYaml . | nindent 2 }}
{{- end }}
securityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- end }}

{{/* With an autoscaler, an upgrade keeps the current replica count. Another count would be a conflict, and leaving the field out
can reset it to 1. Takes the chart's context with a workload. */}}
{{- define "crema.replicas" -}}
{{- $running := dict }}
{{- if and .Values.autoscaling.enabled (gt (int .nodesMax) (int .nodes)) }}{{ $running = lookup "apps/v1" "StatefulSet" .Release.Namespace .name }}{{ end }}
{{- dig "spec" "replicas" (add .nodes .extraNodes) $running }}
{{- end }}

{{- define "crema.scheme" -}}
{{- hasKey .Values.secretFiles "http.certificateFile" | ternary "https" "http" -}}
{{- end }}

{{/* How a job connects to the nodes: URL, credentials and trusted CA. */}}
{{- define "crema.asker" -}}
env:
  - {name: CREMA_URL, value: "{{ include "crema.scheme" . }}://{{ .Release.Name }}:8080"}
  {{- with index .Values.secretFiles "http.managementTokenFile" }}
  - name: CREMA_TOKEN
    valueFrom: {secretKeyRef: {name: {{ .secret }}, key: {{ .key }}}}
  {{- end }}
  {{- if .Values.httpAuthority }}
  - {name: SSL_CERT_FILE, value: /etc/crema/authority.pem}
volumeMounts:
  - {name: authority, mountPath: /etc/crema, readOnly: true}
  {{- end }}
{{- end }}

{{- define "crema.asker.volumes" -}}
{{- with .Values.httpAuthority -}}
volumes:
  - name: authority
    secret: {secretName: {{ .secret }}, items: [{key: {{ .key }}, path: authority.pem}]}
{{- end }}
{{- end }}

{{/* Rejects combinations of values that a node would reject, or that would not work as expected. */}}
{{- define "crema.check" -}}
{{- $s := .Values.settings }}
{{- $f := .Values.secretFiles }}
{{- range $name := list "data.directory" "http.listen" "kafka.listen" "kafka.advertise" "cluster.node" "cluster.listen" "cluster.advertise" "cluster.join" "cluster.authorityFile" "cluster.certificateFile" "cluster.keyFile" }}
{{- if or (hasKey $s $name) (hasKey $f $name) }}{{ fail (printf "%s is set by the chart; leave it out of settings and secretFiles." $name) }}{{ end }}
{{- end }}
{{- if hasKey $s "cluster.shards" }}{{ fail "cluster.shards is set by the chart; use the value shards instead." }}{{ end }}
{{- range $name := list "cluster.contexts" "cluster.microservices" "cluster.addedMicroservices" }}
{{- if hasKey $s $name }}{{ fail (printf "%s is set by the chart; use the value microservices instead." $name) }}{{ end }}
{{- end }}
{{- if hasKey $s "cluster.reservedShardRanges" }}{{ fail "cluster.reservedShardRanges is set by the chart; use the value reservedShardRanges instead." }}{{ end }}
{{- range $name, $_ := $f }}
{{- if hasKey $s $name }}{{ fail (printf "%s is in settings and in secretFiles; it can have one value only." $name) }}{{ end }}
{{- end }}
{{- if not (index $s "security.insecure") }}
{{- if not (or (hasKey $f "security.keysFile") (hasKey $f "security.machinesFile") (index $s "security.keysUrl")) }}
{{- fail "Others reach this node, and it cannot tell who they are: give security.keysFile in secretFiles (docs/how-to/sign-in.md), or say security.insecure: true in settings where something in front takes care of that." }}
{{- end }}
{{- if not (hasKey $f "http.certificateFile") }}
{{- fail "Others reach this node, and it has no TLS: give http.certificateFile and http.keyFile in secretFiles (docs/how-to/sign-in.md), or say security.insecure: true in settings where something in front takes care of that." }}
{{- end }}
{{- end }}
{{- if ne (hasKey $f "http.certificateFile") (hasKey $f "http.keyFile") }}
{{- fail "TLS needs both http.certificateFile and http.keyFile in secretFiles." }}
{{- end }}
{{- if hasKey $f "http.clientAuthorityFile" }}
{{- fail "With http.clientAuthorityFile, nobody gets in without a certificate, and the kubelet's probes have none. Let the Ingress ask for client certificates." }}
{{- end }}
{{- if and (or (gt (int .Values.nodes) 1) .Values.microservices) (not .Values.cluster.secret) }}
{{- fail "Several nodes know each other by certificates: make them with 'crema certs', put them into a Secret, and name it in cluster.secret (docs/how-to/deploy-on-kubernetes.md)." }}
{{- end }}
{{- $shards := int (include "crema.shards" .) }}
{{- if and .Values.microservices .Values.autoscaling.enabled (not .Values.shards) }}
{{- fail "An autoscaler needs a shard for each node of a microservice, and the default is one. Set shards when you install, for example to 3; later only a restore changes it (docs/how-to/deploy-on-kubernetes.md)." }}
{{- end }}
{{- /* Then an additional node leaves the cluster when it is stopped. Otherwise it keeps its vote for a while. */}}
{{- $leaves := and .Values.microservices (not (index $s "cluster.replicas")) (ne (toString (index $s "cluster.removeAfterMs")) "0") }}
{{- $taken := list }}
{{- range include "crema.workloads" . | fromJsonArray }}
{{- $founders := int .nodes }}
{{- $most := int .nodesMax }}
{{- $limit := has .part (list "" "gateway") | ternary "autoscaling.nodesMax" (printf "microservices.%s.nodesMax" .part) }}
{{- with .reservedRange }}{{ $taken = append $taken (int .) }}{{ end }}
{{- if and (not $leaves) (ge (int .extraNodes) $founders) }}
{{- fail "extraNodes must be less than nodes: all extra nodes may go at the same time, and the others have to be a majority without them." }}
{{- end }}
{{- if $.Values.autoscaling.enabled }}
{{- if .extraNodes }}{{ fail "The autoscaler owns the number of nodes: set extraNodes to 0, or autoscaling.enabled to false." }}{{ end }}
{{- if lt $most $founders }}{{ fail (printf "%s is %d, but must be at least nodes (%d)." $limit $most $founders) }}{{ end }}
{{- if and (not $leaves) (ge $most (mul 2 $founders)) }}
{{- fail (printf "%s is %d, but nodes is %d, and it must be less than twice as many: all nodes that were added may go at the same time, and the others have to be a majority without them." $limit $most $founders) }}
{{- end }}
{{- if and (ne .part "gateway") (gt $most (max $shards $founders)) }}
{{- fail (printf "%s is %d, but shards is %d, so an added node would lead nothing. Lower nodesMax, or begin the cluster with more shards." $limit $most $shards) }}
{{- end }}
{{- end }}
{{- end }}
{{- range $place := untilStep 1 (int (add1 (len $taken))) 1 }}
{{- if not (has $place $taken) }}{{ fail (printf "No microservice has reservedRange: %d. Number the added ones from 1, in the order of their addition." $place) }}{{ end }}
{{- end }}
{{- if gt (len $taken) (int .Values.reservedShardRanges) }}
{{- fail (printf "%d microservices are added, but reservedShardRanges is %d. Put the new context into `with` of an existing one." (len $taken) (int .Values.reservedShardRanges)) }}
{{- end }}
{{- with .Values.microservices }}
{{- $ranges := add (sub (len .) (len $taken)) $.Values.reservedShardRanges }}
{{- if gt (mul $ranges $shards) 63 }}
{{- fail (printf "shards is %d, but each of %d microservices, including the reserved shard ranges, can have %d at most." $shards $ranges (div 63 $ranges)) }}
{{- end }}
{{- end }}
{{- end }}
