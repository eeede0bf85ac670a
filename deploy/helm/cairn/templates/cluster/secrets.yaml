{{- if .Values.cluster.enabled }}
{{- $name := include "cairn.name" . }}
# The nodes keep their join tokens here. Any token proves that the cluster exists.
apiVersion: v1
kind: Secret
metadata:
  {{- include "cairn.metadata" (list . "-tokens" "server") | nindent 2 }}
  annotations: { helm.sh/resource-policy: keep }

{{- $generated := dict }}
{{- if not .Values.keys.rootAccountSecret }}
{{- $_ := set $generated "-root-account" (dict "AWS_ACCESS_KEY_ID" (randAlphaNum 20 | upper | b64enc) "AWS_SECRET_ACCESS_KEY" (randAlphaNum 40 | b64enc)) }}
{{- end }}
{{- if not .Values.keys.encryptionSecret }}
{{- $_ := set $generated "-encryption" (dict "CAIRN_ROOT_KEY" (randBytes 32 | sha256sum | b64enc)) }}
{{- end }}
{{- range $suffix, $data := $generated }}
{{- $stored := lookup "v1" "Secret" $.Release.Namespace (print $name $suffix) }}
{{- if and (not $stored) (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-0" $name)) }}
{{- fail (printf "the claim data-%s-0 exists but the Secret %s%s does not, and a new key would not open its data; restore the Secret, name it under keys, or delete the claims to start again" $name $name $suffix) }}
{{- end }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "cairn.metadata" (list $ $suffix "server") | nindent 2 }}
  annotations: { helm.sh/resource-policy: keep }
# A tool that renders the chart without lookups must fail rather than replace the key.
immutable: true
data: {{ $stored.data | default $data | toJson }}
{{- end }}
{{- end }}
