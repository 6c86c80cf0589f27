apiVersion: v2
name: aether
description: A Maven repository, as one node or as a replicated cluster
type: application
version: 0.13.0
appVersion: 0.13.0
# The first release whose StatefulSets have minReadySeconds without a feature gate.
kubeVersion: ">=1.25.0-0"
keywords: [maven, gradle, repository]
