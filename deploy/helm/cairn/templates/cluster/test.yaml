{{- if .Values.cluster.enabled }}
apiVersion: v1
kind: Pod
metadata:
  {{- include "cairn.metadata" (list . "-test" "test") | nindent 2 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  {{- include "cairn.pod" (list . .Values.operator) | nindent 2 }}
  {{- include "cairn.restrictedPod" . | nindent 2 }}
  {{- with .Values.operator.tolerations }}
  tolerations: {{ toJson . }}
  {{- end }}
  automountServiceAccountToken: false
  restartPolicy: Never
  containers:
    - name: test
      {{- include "cairn.image" . | nindent 6 }}
      {{- include "cairn.restrictedContainer" . | nindent 6 }}
      command: [cairn, probe]
      env:
        {{- include "cairn.rootEnv" . | nindent 8 }}
      resources: {{ toJson .Values.operator.resources }}
{{- end }}
