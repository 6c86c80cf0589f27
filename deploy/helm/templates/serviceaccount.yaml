apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "aether.name" . }}
  labels: {{- include "aether.labels" . | nindent 4 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
