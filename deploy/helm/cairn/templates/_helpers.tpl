{{/* The name of the StatefulSet, and the prefix of all other names. */}}
{{- define "cairn.name" -}}
{{- ternary .Release.Name (printf "%s-cairn" .Release.Name) (contains "cairn" .Release.Name) -}}
{{- end }}

{{/* The prefix of names that belong to no namespace. */}}
{{- define "cairn.globalName" -}}
{{ .Release.Namespace }}:{{ include "cairn.name" . }}
{{- end }}

{{- define "cairn.driver" -}}
csi.cairn-storage.github.io
{{- end }}

{{- define "cairn.rootAccountSecret" -}}
{{ .Values.keys.rootAccountSecret | default (printf "%s-root-account" (include "cairn.name" .)) }}
{{- end }}

{{- define "cairn.encryptionSecret" -}}
{{ .Values.keys.encryptionSecret | default (printf "%s-encryption" (include "cairn.name" .)) }}
{{- end }}

{{/* Not empty if the operator decides when pods stop. ok-to-stop never passes with under three nodes. */}}
{{- define "cairn.budgets" -}}
{{ if and .Values.cluster.disruptionBudgets (ge (int .Values.cluster.replicas) 3) }}true{{ end }}
{{- end }}

{{/* Not empty if the snapshot CRDs are installed, or the values say so. */}}
{{- define "cairn.snapshots" -}}
{{ if or .Values.csi.forceSnapshots (.Capabilities.APIVersions.Has "snapshot.storage.k8s.io/v1") }}true{{ end }}
{{- end }}

{{- define "cairn.admin" -}}
{{- if .Values.cluster.enabled -}}
https://{{ include "cairn.name" . }}.{{ .Release.Namespace }}.svc:9001
{{- else -}}
{{ .Values.csi.external.admin }}
{{- end -}}
{{- end }}

{{/* Takes (list $ COMPONENT). */}}
{{- define "cairn.selector" -}}
app.kubernetes.io/name: cairn
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{/* Takes (list $ COMPONENT). */}}
{{- define "cairn.labels" -}}
{{ include "cairn.selector" . }}
app.kubernetes.io/version: {{ (first .).Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ (first .).Release.Service }}
{{- end }}

{{/* The labels of a pod. The selector's win over podLabels. Takes (list $ COMPONENT). */}}
{{- define "cairn.podLabels" -}}
{{ include "cairn.selector" . }}
{{- range $key, $value := omit ((first .).Values.podLabels | default dict) "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/component" }}
{{ quote $key }}: {{ quote $value }}
{{- end }}
{{- end }}

{{/* The name, namespace and labels of an object. Takes (list $ NAME-SUFFIX COMPONENT). */}}
{{- define "cairn.metadata" -}}
name: {{ include "cairn.name" (first .) }}{{ index . 1 }}
namespace: {{ (first .).Release.Namespace | quote }}
labels:
  {{- include "cairn.labels" (list (first .) (last .)) | nindent 2 }}
{{- end }}

{{- define "cairn.image" -}}
{{- $version := printf ":%s" (.Values.image.tag | default .Chart.AppVersion) }}
{{- with .Values.image.digest }}
{{- $version = printf "@%s" . }}
{{- end -}}
image: {{ print .Values.image.repository $version | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
{{- end }}

{{/*
The fields that all pods share. Takes (list $ VALUES), where VALUES may have a nodeSelector and a
priorityClassName.
Service links would set variables such as CAIRN_S3_PORT, in the namespace of Cairn's settings.
*/}}
{{- define "cairn.pod" -}}
enableServiceLinks: false
{{- with (first .).Values.image.pullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- with (last .).nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with (last .).priorityClassName }}
priorityClassName: {{ toJson . }}
{{- end }}
{{- end }}

{{/* With cairn.restrictedContainer, the defaults meet the Pod Security Standard "restricted". */}}
{{- define "cairn.restrictedPod" -}}
{{- $context := dict "runAsNonRoot" true "runAsUser" 65532 "runAsGroup" 65532 "fsGroup" 65532
  "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- range $field, $value := .Values.podSecurityContext }}
{{- $_ := set $context $field $value }}
{{- end -}}
securityContext: {{ toJson $context }}
{{- end }}

{{- define "cairn.restrictedContainer" -}}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/* Replaces a stateless pod 30 s after its node is lost, instead of 5 minutes. Takes further tolerations. */}}
{{- define "cairn.quickFailover" -}}
tolerations:
  - { key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30 }
  - { key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30 }
  {{- range . }}
  - {{ toJson . }}
  {{- end }}
{{- end }}

{{/* The variables of a client of the admin API. Takes (list $ SECRET-WITH-KEY SECRET-WITH-FINGERPRINT). */}}
{{- define "cairn.clientEnv" -}}
- name: CAIRN_ADMIN
  value: {{ include "cairn.admin" (first .) | quote }}
- name: CAIRN_ADMIN_FINGERPRINT
  valueFrom: { secretKeyRef: { name: {{ last . | quote }}, key: CAIRN_ADMIN_FINGERPRINT } }
- name: AWS_ACCESS_KEY_ID
  valueFrom: { secretKeyRef: { name: {{ index . 1 | quote }}, key: AWS_ACCESS_KEY_ID } }
- name: AWS_SECRET_ACCESS_KEY
  valueFrom: { secretKeyRef: { name: {{ index . 1 | quote }}, key: AWS_SECRET_ACCESS_KEY } }
{{- end }}

{{- define "cairn.rootEnv" -}}
{{ include "cairn.clientEnv" (list . (include "cairn.rootAccountSecret" .) (printf "%s-tokens" (include "cairn.name" .))) }}
{{- end }}

{{/*
A service account and its permissions. Takes (list $ COMPONENT NAMESPACE-RULES CLUSTER-RULES),
where the rules are YAML text or empty.
*/}}
{{- define "cairn.account" -}}
{{- $ := first . }}
{{- $component := index . 1 }}
{{- $account := printf "%s-%s" (include "cairn.name" $) $component -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "cairn.metadata" (list $ (printf "-%s" $component) $component) | nindent 2 }}
{{- range $kind, $rules := dict "Role" (index . 2) "ClusterRole" (index . 3) }}
{{- if $rules }}
{{- $name := ternary $account (printf "%s-%s" (include "cairn.globalName" $) $component) (eq $kind "Role") }}
{{- range $suffix := list "" "Binding" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}{{ $suffix }}
metadata:
  name: {{ $name | quote }}
  {{- if eq $kind "Role" }}
  namespace: {{ $.Release.Namespace | quote }}
  {{- end }}
  labels:
    {{- include "cairn.labels" (list $ $component) | nindent 4 }}
{{- if $suffix }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: {{ $kind }}, name: {{ $name | quote }} }
subjects:
  - { kind: ServiceAccount, name: {{ $account }}, namespace: {{ $.Release.Namespace | quote }} }
{{- else }}
rules:
  {{- $rules | trim | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "cairn.readNodeRules" -}}
- { apiGroups: [""], resources: [nodes], verbs: [get] }
{{- end }}
