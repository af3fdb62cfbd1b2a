apiVersion: v2
name: crema
description: Crema makes actors durable. One node, or a cluster that survives the loss of one.
type: application
version: 0.1.0
appVersion: "0.1.0"
kubeVersion: ">=1.23.0-0"
annotations:
  artifacthub.io/license: Apache-2.0
