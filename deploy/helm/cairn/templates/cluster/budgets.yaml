{{- if and .Values.cluster.enabled (include "cairn.budgets" .) }}
{{- range list "-held" "-stoppable" }}
---
# The operator writes the selector and the limit. If the chart had them, an upgrade would reset them.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "cairn.metadata" (list $ . "server") | nindent 2 }}
spec:
  unhealthyPodEvictionPolicy: AlwaysAllow
{{- end }}
{{- end }}
