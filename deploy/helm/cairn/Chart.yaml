apiVersion: v2
name: cairn
description: Object, block and file storage that survives the loss of a zone, and its CSI driver
type: application
version: 0.4.0
appVersion: 0.4.0
kubeVersion: ">=1.31.0-0"
home: https://github.com/cairn-storage/cairn
keywords: [storage, s3, csi, block, filesystem]
