{{- if (.Values.httpRoute).enabled }}
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: {{ include "aether.name" . }}
  labels: {{- include "aether.labels" . | nindent 4 }}
  {{- with .Values.httpRoute.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  parentRefs: {{- toYaml .Values.httpRoute.parentRefs | nindent 4 }}
  hostnames: {{- toYaml .Values.httpRoute.hostnames | nindent 4 }}
  rules:
    - matches:
        - path: { type: PathPrefix, value: {{ .Values.settings.path_prefix | default "/" | quote }} }
      {{- /* The API server adds group, kind and weight, and Argo CD would report the difference. */}}
      backendRefs:
        - group: ""
          kind: Service
          name: {{ include "aether.name" . }}
          port: {{ .Values.service.port }}
          weight: 1
      {{- with .Values.httpRoute.timeout }}
      timeouts: { request: {{ quote . }} }
      {{- end }}
{{- end }}
