{{- if .Values.csi.enabled }}
{{- $name := printf "%s-csi-controller" (include "cairn.name" .) }}
{{- $secret := .Values.cluster.enabled | ternary $name .Values.csi.external.controllerSecret }}
{{- $controller := .Values.csi.controller }}
{{- /* The sidecars turn VolumeAttributesClasses on where the API exists. A feature gate would break older clusters. */}}
{{- $sidecars := dict "provisioner" (list "--extra-create-metadata" "--default-fstype=ext4") "resizer" (list "--handle-volume-inuse-error=false") }}
{{- if include "cairn.snapshots" . }}
{{- $_ := set $sidecars "snapshotter" (list "--feature-gates=CSIVolumeGroupSnapshot=false") }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "cairn.metadata" (list . "-csi-controller" "csi-controller") | nindent 2 }}
spec:
  replicas: {{ int $controller.replicas }}
  selector:
    matchLabels:
      {{- include "cairn.selector" (list . "csi-controller") | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "cairn.podLabels" (list . "csi-controller") | nindent 8 }}
    spec:
      {{- include "cairn.pod" (list . $controller) | nindent 6 }}
      {{- include "cairn.restrictedPod" . | nindent 6 }}
      {{- include "cairn.quickFailover" $controller.tolerations | nindent 6 }}
      serviceAccountName: {{ $name }}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "cairn.selector" (list . "csi-controller") | nindent 14 }}
      containers:
        - name: cairn
          {{- include "cairn.image" . | nindent 10 }}
          {{- include "cairn.restrictedContainer" . | nindent 10 }}
          command: [cairn, csi, --service=controller, "--endpoint=unix:///csi/csi.sock"]
          env:
            {{- include "cairn.clientEnv" (list . $secret $secret) | nindent 12 }}
          resources: {{ toJson $controller.resources }}
          volumeMounts:
            - { name: socket, mountPath: /csi }
        {{- range $sidecar, $flags := $sidecars }}
        - name: csi-{{ $sidecar }}
          image: {{ get $.Values.csi.sidecars $sidecar | quote }}
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          {{- include "cairn.restrictedContainer" $ | nindent 10 }}
          args: {{ concat (list "--csi-address=/csi/csi.sock" "--leader-election" "--timeout=60s") $flags | toJson }}
          resources: {{ toJson $.Values.csi.sidecars.resources }}
          volumeMounts:
            - { name: socket, mountPath: /csi }
        {{- end }}
      volumes:
        - { name: socket, emptyDir: {} }
---
{{ include "cairn.account" (list . "csi-controller" (include "cairn.leaseRules" .) (include "cairn.sidecarRules" .)) }}
{{- end }}

{{- define "cairn.leaseRules" -}}
- { apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, watch, create, update, delete] }
{{- end }}

{{- define "cairn.sidecarRules" -}}
- { apiGroups: [""], resources: [persistentvolumes], verbs: [get, list, watch, create, patch, delete] }
- { apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, list, watch, update] }
- { apiGroups: [""], resources: [persistentvolumeclaims/status], verbs: [patch] }
- { apiGroups: [""], resources: [nodes, pods], verbs: [get, list, watch] }
- { apiGroups: [""], resources: [events], verbs: [list, watch, create, update, patch] }
- { apiGroups: [storage.k8s.io], resources: [storageclasses, csinodes, volumeattributesclasses], verbs: [get, list, watch] }
- { apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshotclasses], verbs: [get, list, watch] }
- { apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshots], verbs: [get, list, watch, update] }
- { apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshotcontents], verbs: [get, list, watch, update, patch] }
- { apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshotcontents/status], verbs: [update, patch] }
{{- end }}
