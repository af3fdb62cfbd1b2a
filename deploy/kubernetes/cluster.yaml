---
apiVersion: v1
kind: ConfigMap
metadata:
  name: crema
  labels:
    app.kubernetes.io/name: crema
    app.kubernetes.io/instance: crema
    app.kubernetes.io/version: "0.1.0"
data:
  settings.json: |
    {
      "cluster.authorityFile": "/etc/crema/peers/authority.pem",
      "cluster.join": [
        "crema-0.crema-nodes:7000",
        "crema-1.crema-nodes:7000",
        "crema-2.crema-nodes:7000"
      ],
      "cluster.listen": "0.0.0.0:7000",
      "cluster.removeAfterMs": 120000,
      "cluster.shards": 24,
      "http.drainDelayMs": 5000,
      "security.allowedHosts": [
        "crema",
        ".crema-nodes",
        ".svc",
        ".svc.cluster.local"
      ],
      "security.insecure": true
    }
---
# Machines are drained one at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: crema
  labels:
    app.kubernetes.io/name: crema
    app.kubernetes.io/instance: crema
    app.kubernetes.io/version: "0.1.0"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: crema
      app.kubernetes.io/instance: crema
      app.kubernetes.io/component: node
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: crema
  labels:
    app.kubernetes.io/name: crema
    app.kubernetes.io/instance: crema
    app.kubernetes.io/version: "0.1.0"
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: crema
      app.kubernetes.io/instance: crema
      app.kubernetes.io/component: node
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: http}]
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: crema
              app.kubernetes.io/instance: crema
              app.kubernetes.io/component: job
    - ports: [{port: peers}]
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: crema
              app.kubernetes.io/instance: crema
              app.kubernetes.io/component: node
---
# The HTTP API, served by any ready node.
apiVersion: v1
kind: Service
metadata:
  name: crema
  labels:
    app.kubernetes.io/name: crema
    app.kubernetes.io/instance: crema
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/component: api
spec:
  selector:
    app.kubernetes.io/name: crema
    app.kubernetes.io/instance: crema
    app.kubernetes.io/component: node
  ports:
    - {name: http, port: 8080, targetPort: http}
---
# A DNS name for each node. Nodes must find each other before any of them is ready.
apiVersion: v1
kind: Service
metadata:
  name: crema-nodes
  labels:
    app.kubernetes.io/name: crema
    app.kubernetes.io/instance: crema
    app.kubernetes.io/version: "0.1.0"
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: crema
    app.kubernetes.io/instance: crema
    app.kubernetes.io/component: node
  ports:
    - {name: http, port: 8080, targetPort: http}
    - {name: peers, port: 7000, targetPort: peers}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: crema
  labels:
    app.kubernetes.io/name: crema
    app.kubernetes.io/instance: crema
    app.kubernetes.io/version: "0.1.0"
spec:
  replicas: 3
  serviceName: crema-nodes
  # A cluster bootstraps only once all nodes run, so an ordered start would never finish.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: crema
      app.kubernetes.io/instance: crema
      app.kubernetes.io/component: node
  template:
    metadata:
      labels:
        app.kubernetes.io/name: crema
        app.kubernetes.io/instance: crema
        app.kubernetes.io/component: node
      annotations:
        checksum/settings: 129b66d46bf84cc9291ccba7ae50d7453c7b7b059d8105bb9ecff88f56ee3856
    spec:
      automountServiceAccountToken: false
      # Otherwise Kubernetes sets CREMA_PORT and others for the Services here, which look like settings.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      # On SIGTERM, a node reports not ready, finishes its requests and transfers its leadership.
      terminationGracePeriodSeconds: 55
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: crema
                    app.kubernetes.io/instance: crema
                    app.kubernetes.io/component: node
      containers:
        - name: crema
          image: crema:0.1.0
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          args: [serve, cafeteria]
          env:
            - {name: CREMA_CONFIG, value: /etc/crema/settings/settings.json}
            - {name: CREMA_CLUSTER__NODE, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: CREMA_CLUSTER__ADVERTISE, value: "$(CREMA_CLUSTER__NODE).crema-nodes:7000"}
            - {name: CREMA_CLUSTER__CERTIFICATE_FILE, value: /etc/crema/peers/$(CREMA_CLUSTER__NODE).pem}
            - {name: CREMA_CLUSTER__KEY_FILE, value: /etc/crema/peers/$(CREMA_CLUSTER__NODE)-key.pem}
          ports:
            - {name: http, containerPort: 8080}
            - {name: peers, containerPort: 7000}
          # Recovery may take long. A node that is waiting for its peers is alive, and a restart would not help.
          startupProbe:
            httpGet:
              path: /actuator/health/liveness
              port: http
              scheme: HTTP
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet:
              path: /actuator/health/liveness
              port: http
              scheme: HTTP
            periodSeconds: 10
            timeoutSeconds: 5
          # No node is ready during an election. It takes a second or two, and requests wait, so allow three failures.
          readinessProbe:
            httpGet:
              path: /actuator/health/readiness
              port: http
              scheme: HTTP
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 250m
              memory: 256Mi
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: logs, mountPath: /data/logs}
            - {name: settings, mountPath: /etc/crema/settings, readOnly: true}
            - {name: peers, mountPath: /etc/crema/peers, readOnly: true}
      volumes:
        - name: settings
          configMap: {name: crema}
        - name: peers
          secret: {secretName: crema-peers, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 8Gi}}
    - metadata:
        name: logs
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 1Gi}}
