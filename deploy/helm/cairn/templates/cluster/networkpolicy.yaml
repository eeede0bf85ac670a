{{- /* Values that `helm upgrade --reuse-values` has carried along since chart 0.2.0 have no networkPolicy. */}}
{{- $policy := .Values.networkPolicy | default dict }}
{{- if and .Values.cluster.enabled $policy.enabled }}
{{- if and .Values.csi.enabled (not $policy.nodeCIDRs) }}
{{- fail "the driver mounts from the network of the Kubernetes nodes, which the policy would shut out; set networkPolicy.nodeCIDRs" }}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "cairn.metadata" (list . "" "server") | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "cairn.selector" (list . "server") | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              {{- include "cairn.selector" (list . "server") | nindent 14 }}
    {{- /* The operator, the driver's controller and `helm test`. */}}
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: cairn
              app.kubernetes.io/instance: {{ .Release.Name | quote }}
      ports: [{ port: 9000 }, { port: 9001 }]
    {{- with $policy.nodeCIDRs }}
    - from:
        {{- range . }}
        - ipBlock: { cidr: {{ quote . }} }
        {{- end }}
      ports: [{ port: 9000 }, { port: 9001 }, { port: 9002 }, { port: 10809 }]
    {{- end }}
    {{- range $protocol, $port := dict "s3" 9000 "console" 9001 "files" 9002 "nbd" 10809 "nfs" 2049 }}
    {{- /* A rule with an empty list would admit everybody. */}}
    {{- with get ($policy.from | default dict) $protocol }}
    - from: {{ toJson . }}
      ports: [{ port: {{ $port }} }]
    {{- end }}
    {{- end }}
{{- end }}
