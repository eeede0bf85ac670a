{{- /* Rejects the values that the schema cannot judge. This file renders nothing. */ -}}
{{- $name := include "cairn.name" . }}
{{- $cluster := .Values.cluster }}
{{- $csi := .Values.csi }}

{{- if gt (len $name) 48 }}
{{- fail (printf "the name %s has more than 48 characters; choose a shorter release name" $name) }}
{{- end }}

{{- if not $cluster.enabled }}
{{- if not $csi.enabled }}
{{- fail "there is nothing to install; set cluster.enabled or csi.enabled" }}
{{- end }}
{{- if not (and $csi.external.admin $csi.external.controllerSecret $csi.external.nodeSecret) }}
{{- fail "without cluster.enabled the driver needs another Cairn; set admin, controllerSecret and nodeSecret under csi.external" }}
{{- end }}
{{- else }}

{{- if $csi.external.admin }}
{{- fail "csi.external.admin has no effect while the chart runs Cairn; remove it, or set cluster.enabled=false" }}
{{- end }}

{{- range $protocol, $service := .Values.services }}
{{- if and $service.nodePort (eq $service.type "ClusterIP") }}
{{- fail (printf "services.%s has a nodePort; set its type to NodePort or LoadBalancer" $protocol) }}
{{- end }}
{{- end }}

{{- /* The classes that the driver serves. "" stands for the default class. */}}
{{- $own := list }}
{{- if $csi.enabled }}
{{- range $csi.storageClasses }}
{{- $own = concat $own (list .name) (ternary (list "") list (.default | default false)) }}
{{- end }}
{{- end }}
{{- range (lookup "storage.k8s.io/v1" "StorageClass" "" "").items }}
{{- if eq .provisioner (include "cairn.driver" $) }}
{{- $default := eq (dig "annotations" "storageclass.kubernetes.io/is-default-class" "" .metadata) "true" }}
{{- $own = concat $own (list .metadata.name) (ternary (list "") list $default) }}
{{- end }}
{{- end }}
{{- if has $cluster.storage.storageClass $own }}
{{- fail "Cairn would store its data on its own volumes; set cluster.storage.storageClass to a class of another driver" }}
{{- end }}
{{- if and $cluster.disks.count (has $cluster.disks.storageClass $own) }}
{{- fail "Cairn would store its data on its own volumes; set cluster.disks.storageClass to a class of another driver" }}
{{- end }}

{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- if and (lt (int $cluster.replicas) (int .spec.replicas)) (not $cluster.allowScaleDown) }}
{{- fail (printf "going from %d to %d replicas would stop nodes that hold data; run `cairn apply --drain NODE` and `cairn node remove NODE` for the last ones, then set cluster.allowScaleDown" (int .spec.replicas) (int $cluster.replicas)) }}
{{- end }}
{{- end }}

{{- end }}
