apiVersion: v1
kind: Service
metadata:
  name: {{ include "aether.name" . }}
  labels: {{- include "aether.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  {{- /* Each pod prefetches for its own requests. AWS refuses a load balancer with this affinity. */}}
  {{- if ne .Values.service.type "LoadBalancer" }}
  sessionAffinity: ClientIP
  {{- end }}
  selector: {{- include "aether.selector" . | nindent 4 }}
  ports:
    - name: {{ include "aether.scheme" . }}
      port: {{ .Values.service.port }}
      targetPort: http
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "aether.name" . }}-peers
  labels: {{- include "aether.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # A pod is ready only when it has found the others.
  publishNotReadyAddresses: true
  selector: {{- include "aether.selector" . | nindent 4 }}
  ports:
    - name: tcp-cluster
      port: 8090
      targetPort: cluster
