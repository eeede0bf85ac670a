{{- if and .Values.cluster.enabled .Values.monitoring.serviceMonitor.enabled }}
{{- $name := include "cairn.name" . }}
# The operator fills this.
apiVersion: v1
kind: Secret
metadata:
  {{- include "cairn.metadata" (list . "-metrics" "monitoring") | nindent 2 }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "cairn.metadata" (list . "" "monitoring") | nindent 2 }}
    {{- with .Values.monitoring.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "cairn.selector" (list . "nodes") | nindent 6 }}
  endpoints:
    - port: admin
      scheme: https
      interval: 15s
      authorization:
        credentials: { name: {{ $name }}-metrics, key: token }
      tlsConfig:
        ca: { secret: { name: {{ $name }}-metrics, key: ca.crt } }
      # The rules and dashboards select by job and cluster. A pod's name outlasts its address.
      relabelings:
        - { action: replace, targetLabel: job, replacement: cairn }
        - { action: replace, targetLabel: cluster, replacement: "{{ .Release.Namespace }}/{{ $name }}" }
        - { action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name] }
{{- end }}
