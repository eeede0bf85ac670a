{{- if .Values.csi.enabled }}
{{- $name := printf "%s-csi-node" (include "cairn.name" .) }}
{{- $secret := .Values.cluster.enabled | ternary $name .Values.csi.external.nodeSecret }}
{{- $kubelet := .Values.csi.kubeletDir }}
apiVersion: apps/v1
kind: DaemonSet
metadata:
  {{- include "cairn.metadata" (list . "-csi-node" "csi-node") | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "cairn.selector" (list . "csi-node") | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "cairn.podLabels" (list . "csi-node") | nindent 8 }}
    spec:
      {{- include "cairn.pod" (list . .Values.csi.node) | nindent 6 }}
      serviceAccountName: {{ $name }}
      priorityClassName: system-node-critical
      # The processes of mounts and devices run on the host, so that they outlive this pod.
      hostNetwork: true
      hostPID: true
      dnsPolicy: ClusterFirstWithHostNet
      tolerations:
        - operator: Exists
      containers:
        - name: cairn
          {{- include "cairn.image" . | nindent 10 }}
          securityContext: { privileged: true, runAsUser: 0, runAsGroup: 0 }
          command:
            - cairn
            - csi
            - --service=node
            - --node-id=$(NODE_NAME)
            - --endpoint=unix://{{ $kubelet }}/plugins/{{ include "cairn.driver" . }}/csi.sock
            - --registration-dir={{ $kubelet }}/plugins_registry
            - --host
            - --zone-label={{ .Values.zoneLabel }}
          env:
            - name: NODE_NAME
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            {{- include "cairn.clientEnv" (list . $secret $secret) | nindent 12 }}
            - name: AWS_ENDPOINT_URL
              valueFrom: { secretKeyRef: { name: {{ quote $secret }}, key: AWS_ENDPOINT_URL, optional: true } }
          resources: {{ toJson .Values.csi.node.resources }}
          volumeMounts:
            - { name: kubelet, mountPath: {{ quote $kubelet }}, mountPropagation: Bidirectional }
            - { name: dev, mountPath: /dev }
      volumes:
        - { name: kubelet, hostPath: { path: {{ quote $kubelet }}, type: Directory } }
        - { name: dev, hostPath: { path: /dev, type: Directory } }
---
{{ include "cairn.account" (list . "csi-node" "" (include "cairn.readNodeRules" .)) }}
{{- end }}
