{{- if not .Values.existingSecret }}
{{- $name := include "aether.name" . }}
{{- $kept := (lookup "v1" "Secret" .Release.Namespace $name).data | default dict }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "aether.labels" . | nindent 4 }}
  annotations:
    # The volumes outlive the release, and cannot be read without encryption-key.
    helm.sh/resource-policy: keep
# Where lookup finds nothing, as in Argo CD, new random values must not replace the keys in use.
immutable: true
data:
  {{- range list "admin-token" "cluster-secret" "encryption-key" }}
  {{ . }}: {{ get $kept . | default (randAlphaNum 48 | b64enc) | quote }}
  {{- end }}
{{- end }}
