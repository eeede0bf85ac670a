{{- if .Values.csi.enabled }}
{{- range .Values.csi.storageClasses }}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: {{ quote .name }}
  labels:
    {{- include "cairn.labels" (list $ "csi") | nindent 4 }}
  {{- if .default }}
  annotations: { storageclass.kubernetes.io/is-default-class: "true" }
  {{- end }}
provisioner: {{ include "cairn.driver" $ }}
allowVolumeExpansion: true
reclaimPolicy: {{ .reclaimPolicy | default "Delete" }}
volumeBindingMode: {{ .volumeBindingMode | default "Immediate" }}
{{- with .mountOptions }}
mountOptions: {{ toJson . }}
{{- end }}
parameters:
  {{- range $key, $value := .parameters }}
  {{ $key }}: {{ kindIs "string" $value | ternary $value (toJson $value) | quote }}
  {{- end }}
{{- end }}
{{- if and (include "cairn.snapshots" .) .Values.csi.snapshotClass.name }}
---
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshotClass
metadata:
  name: {{ quote .Values.csi.snapshotClass.name }}
  labels:
    {{- include "cairn.labels" (list . "csi") | nindent 4 }}
driver: {{ include "cairn.driver" . }}
deletionPolicy: {{ .Values.csi.snapshotClass.deletionPolicy }}
{{- end }}
{{- end }}
