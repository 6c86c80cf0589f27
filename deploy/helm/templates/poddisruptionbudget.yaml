apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "aether.name" . }}
  labels: {{- include "aether.labels" . | nindent 4 }}
spec:
  # Also with five pods: two of them may have two of a partition's three copies.
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "aether.selector" . | nindent 6 }}
