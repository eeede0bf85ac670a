{{- range $protocol, $ingress := .Values.ingress }}
{{- if and $.Values.cluster.enabled $ingress.host }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "cairn.metadata" (list $ (printf "-%s" $protocol) "server") | nindent 2 }}
  {{- with $ingress.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with $ingress.tlsSecret }}
  tls:
    - { secretName: {{ quote . }}, hosts: [{{ quote $ingress.host }}] }
  {{- end }}
  rules:
    - host: {{ quote $ingress.host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: {{ include "cairn.name" $ }}-{{ $protocol }}
                port: { name: {{ eq $protocol "s3" | ternary "s3" "admin" }} }
{{- end }}
{{- end }}
