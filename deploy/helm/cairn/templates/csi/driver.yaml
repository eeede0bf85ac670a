{{- if .Values.csi.enabled }}
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata:
  name: {{ include "cairn.driver" . }}
  labels:
    {{- include "cairn.labels" (list . "csi") | nindent 4 }}
spec:
  # Cairn's own reservations fence a volume's former node.
  attachRequired: false
  podInfoOnMount: false
  fsGroupPolicy: File
  storageCapacity: false
  volumeLifecycleModes: [Persistent]
{{- if .Values.cluster.enabled }}
{{- range list "csi-controller" "csi-node" }}
---
# The operator fills this. It is kept because mounts outlive the driver and go on using its key.
apiVersion: v1
kind: Secret
metadata:
  {{- include "cairn.metadata" (list $ (printf "-%s" .) .) | nindent 2 }}
  annotations: { helm.sh/resource-policy: keep }
{{- end }}
{{- end }}
{{- end }}
