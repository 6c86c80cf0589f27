{{- include "aether.check" . -}}
{{- $name := include "aether.name" . -}}
{{- $peers := list -}}
{{- range until (int .Values.replicas) -}}
  {{- $pod := printf "%s-%d" $name . -}}
  {{- $peers = append $peers (printf "%s=%s.%s-peers.%s.svc:8090" $pod $pod $name $.Release.Namespace) -}}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "aether.labels" . | nindent 4 }}
data:
  aether.toml: {{ include "aether.settings" . | toYaml | indent 2 | trim }}
  # Apart from aether.toml, so that another number of replicas restarts no pod.
  peers: {{ join "," $peers | quote }}
