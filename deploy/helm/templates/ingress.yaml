{{- if .Values.ingress.enabled }}
{{- /* The hash keeps a client on one pod. $upstream_addr changes it for a repeated request. */}}
{{- $hash := "nginx.ingress.kubernetes.io/upstream-hash-by" }}
{{- $defaults := dict
  "nginx.ingress.kubernetes.io/proxy-body-size" "0"
  "nginx.ingress.kubernetes.io/proxy-request-buffering" "off"
  "nginx.ingress.kubernetes.io/proxy-read-timeout" "180"
  "nginx.ingress.kubernetes.io/proxy-next-upstream" "error timeout http_503"
  $hash "$remote_addr$upstream_addr"
  "nginx.ingress.kubernetes.io/backend-protocol" (include "aether.scheme" . | upper)
}}
{{- $annotations := mergeOverwrite $defaults .Values.ingress.annotations }}
{{- /* A controller with a low annotations-risk-level refuses the name, whatever its value. */}}
{{- if not (get $annotations $hash) }}
{{- $_ := unset $annotations $hash }}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "aether.name" . }}
  labels: {{- include "aether.labels" . | nindent 4 }}
  annotations: {{- toYaml $annotations | nindent 4 }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with .Values.ingress.tlsSecret }}
  tls:
    - hosts: [{{ quote $.Values.ingress.host }}]
      secretName: {{ quote . }}
  {{- end }}
  rules:
    - host: {{ quote .Values.ingress.host }}
      http:
        paths:
          - path: {{ .Values.settings.path_prefix | default "/" | quote }}
            pathType: Prefix
            backend:
              service:
                name: {{ include "aether.name" . }}
                port: { number: {{ .Values.service.port }} }
{{- end }}
