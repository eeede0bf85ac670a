{{- if .Values.cluster.enabled }}
{{- $name := include "cairn.name" . }}
{{- $metrics := .Values.monitoring.serviceMonitor.enabled }}
{{- if or (include "cairn.budgets" .) .Values.csi.enabled $metrics }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "cairn.metadata" (list . "-operator" "operator") | nindent 2 }}
spec:
  replicas: 1
  selector:
    matchLabels:
      {{- include "cairn.selector" (list . "operator") | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "cairn.podLabels" (list . "operator") | nindent 8 }}
    spec:
      {{- include "cairn.pod" (list . .Values.operator) | nindent 6 }}
      {{- include "cairn.restrictedPod" . | nindent 6 }}
      {{- include "cairn.quickFailover" .Values.operator.tolerations | nindent 6 }}
      serviceAccountName: {{ $name }}-operator
      containers:
        - name: operator
          {{- include "cairn.image" . | nindent 10 }}
          {{- include "cairn.restrictedContainer" . | nindent 10 }}
          command:
            - cairn
            - operator
            {{- if include "cairn.budgets" . }}
            - --statefulset={{ $name }}
            {{- end }}
            {{- if .Values.csi.enabled }}
            - --controller-secret={{ $name }}-csi-controller
            - --node-secret={{ $name }}-csi-node
            {{- end }}
            {{- if $metrics }}
            - --metrics-secret={{ $name }}-metrics
            {{- end }}
          env:
            {{- include "cairn.rootEnv" . | nindent 12 }}
          resources: {{ toJson .Values.operator.resources }}
---
{{ include "cairn.account" (list . "operator" (include "cairn.operatorRules" .) "") }}
{{- end }}
{{- end }}

{{- define "cairn.operatorRules" -}}
{{- $name := include "cairn.name" . }}
{{- if include "cairn.budgets" . }}
- { apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ $name }}], verbs: [get] }
- { apiGroups: [policy], resources: [poddisruptionbudgets], resourceNames: [{{ $name }}-held, {{ $name }}-stoppable], verbs: [get, patch] }
- { apiGroups: [""], resources: [pods], verbs: [list] }
- { apiGroups: [""], resources: [pods/eviction], verbs: [create] }
{{- end }}
{{- if .Values.csi.enabled }}
- { apiGroups: [""], resources: [secrets], resourceNames: [{{ $name }}-csi-controller, {{ $name }}-csi-node], verbs: [get, patch] }
{{- end }}
{{- if .Values.monitoring.serviceMonitor.enabled }}
- { apiGroups: [""], resources: [secrets], resourceNames: [{{ $name }}-metrics], verbs: [get, patch] }
{{- end }}
{{- end }}
