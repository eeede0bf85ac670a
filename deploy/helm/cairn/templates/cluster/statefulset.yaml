{{- if .Values.cluster.enabled }}
{{- $name := include "cairn.name" . }}
{{- $cluster := .Values.cluster }}
{{- $disks := until (int $cluster.disks.count) }}
# The number of nodes is not in the pod template, so that scaling restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "cairn.metadata" (list . "" "server") | nindent 2 }}
data:
  expect: {{ int $cluster.replicas | quote }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "cairn.metadata" (list . "" "server") | nindent 2 }}
spec:
  replicas: {{ int $cluster.replicas }}
  serviceName: {{ $name }}-nodes
  # No pod gets ready before a quorum runs.
  podManagementPolicy: Parallel
  updateStrategy:
    type: {{ include "cairn.budgets" . | empty | ternary "RollingUpdate" "OnDelete" }}
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Retain, whenScaled: Retain }
  selector:
    matchLabels:
      {{- include "cairn.selector" (list . "server") | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "cairn.podLabels" (list . "server") | nindent 8 }}
      {{- with $cluster.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "cairn.pod" (list . $cluster) | nindent 6 }}
      {{- include "cairn.restrictedPod" . | nindent 6 }}
      serviceAccountName: {{ $name }}-server
      terminationGracePeriodSeconds: 60
      {{- range $field := list "tolerations" "affinity" }}
      {{- with get $cluster $field }}
      {{ $field }}: {{ toJson . }}
      {{- end }}
      {{- end }}
      topologySpreadConstraints:
        {{- range $label, $policy := dict "kubernetes.io/hostname" $cluster.spread.hosts .Values.zoneLabel $cluster.spread.zones }}
        - topologyKey: {{ $label }}
          maxSkew: 1
          whenUnsatisfiable: {{ $policy }}
          # A zone that is down or cordoned must not keep pods out of the others.
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              {{- include "cairn.selector" (list $ "server") | nindent 14 }}
        {{- end }}
      containers:
        - name: cairn
          {{- include "cairn.image" . | nindent 10 }}
          {{- include "cairn.restrictedContainer" . | nindent 10 }}
          command:
            - cairn
            - server
            - --bootstrap
            - --token-secret={{ $name }}-tokens
            - --kubernetes-node=$(NODE_NAME)
            - --zone-label={{ .Values.zoneLabel }}
            # A flag, because the commands of `kubectl exec` read CAIRN_ADMIN too.
            - --admin=:9001
            {{- range $disks }}
            - --disk=/srv/cairn/disk{{ . }}
            {{- end }}
          env:
            - name: NODE_NAME
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            - name: CAIRN_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            # An address, because mounts run on hosts, which cannot resolve the names of pods.
            - name: CAIRN_ADVERTISE
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
            - name: CAIRN_PEERS
              value: {{ $name }}-nodes.{{ .Release.Namespace }}.svc:7400
            - name: CAIRN_EXPECT
              valueFrom: { configMapKeyRef: { name: {{ $name }}, key: expect } }
            - name: CAIRN_DIR
              value: /var/lib/cairn
            # A pod starts only with its claims mounted, so an empty one is a new one.
            - name: CAIRN_FORMAT_EMPTY_DISKS
              value: "true"
            - name: CAIRN_MEMORY
              valueFrom: { resourceFieldRef: { resource: requests.memory, divisor: "1" } }
            - name: CAIRN_NFS
              value: ":2049"
            # Not the pod's address: a mount of that would hang once the pod is replaced.
            - name: CAIRN_NFS_ADVERTISE
              value: {{ $name }}-nfs.{{ .Release.Namespace }}.svc:2049
            - name: CAIRN_NBD_TLS_AUTO
              value: "true"
            - name: CAIRN_ROOT_ACCESS_KEY
              valueFrom: { secretKeyRef: { name: {{ include "cairn.rootAccountSecret" . }}, key: AWS_ACCESS_KEY_ID } }
            - name: CAIRN_ROOT_SECRET_KEY
              valueFrom: { secretKeyRef: { name: {{ include "cairn.rootAccountSecret" . }}, key: AWS_SECRET_ACCESS_KEY } }
            - name: CAIRN_ROOT_KEY
              valueFrom: { secretKeyRef: { name: {{ include "cairn.encryptionSecret" . }}, key: CAIRN_ROOT_KEY } }
            {{- if .Values.tls.s3Secret }}
            - name: CAIRN_S3_TLS_CERT
              value: /etc/cairn/s3/tls.crt
            - name: CAIRN_S3_TLS_KEY
              value: /etc/cairn/s3/tls.key
            {{- end }}
            {{- range $cluster.env }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - { name: cluster, containerPort: 7400 }
            - { name: s3, containerPort: 9000 }
            - { name: admin, containerPort: 9001 }
            - { name: files, containerPort: 9002 }
            - { name: nbd, containerPort: 10809 }
            - { name: nfs, containerPort: 2049 }
          # A node opens no port while it waits to join, and a restart would not shorten the wait.
          startupProbe:
            httpGet: { path: /healthz, port: admin, scheme: HTTPS }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 1000000000
          # This responds without a quorum.
          livenessProbe:
            httpGet: { path: /healthz, port: admin, scheme: HTTPS }
            # The NFS clients of a frozen pod wait until it is killed, and their locks last a minute.
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 2
          # The Services drop a node that cannot serve. One that `cairn apply` drains stays ready: it still
          # holds data and votes, and the budgets do not protect a pod that is not ready.
          readinessProbe:
            httpGet: { path: "/_cairn/health/ready?drained=ok", port: s3, scheme: {{ empty .Values.tls.s3Secret | ternary "HTTP" "HTTPS" }} }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 3
          resources: {{ toJson $cluster.resources }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/cairn }
            - { name: tmp, mountPath: /tmp }
            {{- range $disks }}
            - { name: disk{{ . }}, mountPath: /srv/cairn/disk{{ . }} }
            {{- end }}
            {{- if .Values.tls.s3Secret }}
            - { name: s3-tls, mountPath: /etc/cairn/s3, readOnly: true }
            {{- end }}
            {{- range $cluster.volumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - { name: tmp, emptyDir: {} }
        {{- with .Values.tls.s3Secret }}
        - { name: s3-tls, secret: { secretName: {{ quote . }} } }
        {{- end }}
        {{- range $cluster.volumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    {{- $claims := dict "data" $cluster.storage }}
    {{- range $disks }}
    {{- $_ := set $claims (printf "disk%d" .) $cluster.disks }}
    {{- end }}
    {{- range $claim, $storage := $claims }}
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: { name: {{ $claim }} }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: {{ $storage.size }} } }
        {{- with $storage.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
    {{- end }}
---
{{ include "cairn.account" (list . "server" (include "cairn.serverRules" .) (include "cairn.readNodeRules" .)) }}
{{- end }}

{{- define "cairn.serverRules" -}}
- { apiGroups: [""], resources: [secrets], resourceNames: [{{ include "cairn.name" . }}-tokens], verbs: [get, patch] }
{{- end }}
