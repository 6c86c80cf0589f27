{{- include "aether.check" . -}}
{{- $name := include "aether.name" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "aether.labels" . | nindent 4 }}
data:
  aether.toml: {{ include "aether.settings" . | toYaml | indent 2 | trim }}
  # Apart from aether.toml, so that another number of replicas restarts no pod.
  peers: {{ include "aether.peers" . | quote }}
