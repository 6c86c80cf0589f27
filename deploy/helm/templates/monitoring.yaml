{{- $name := include "aether.name" . }}
{{- $labels := merge (include "aether.labels" . | fromYaml) .Values.monitoring.labels }}
{{- if .Values.monitoring.podMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "aether.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: http
      scheme: {{ include "aether.scheme" . }}
      {{- with .Values.monitoring.existingSecret }}
      authorization:
        credentials: { name: {{ quote . }}, key: token }
      {{- end }}
      {{- with .Values.tls.existingSecret }}
      tlsConfig:
        serverName: {{ include "aether.serviceHost" $ }}
        ca:
          secret: { name: {{ quote . }}, key: ca.crt }
      {{- end }}
{{- end }}
{{- if .Values.monitoring.alerts }}
{{- $link := printf "runbook_url: %s/" (trimSuffix "/" .Values.monitoring.docsUrl) }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels: {{- toYaml $labels | nindent 4 }}
spec: {{- .Files.Get "monitoring/alerts.yaml" | replace "runbook_url: docs/" $link | nindent 2 }}
{{- end }}
{{- if .Values.monitoring.dashboard }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-dashboard
  labels:
    {{- toYaml $labels | nindent 4 }}
    grafana_dashboard: "1"
data:
  aether.json: {{ .Files.Get "monitoring/dashboard.json" | quote }}
{{- end }}
