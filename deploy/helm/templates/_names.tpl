{{/* The name of the StatefulSet and the Service. Kubernetes appends up to 11 characters to it. */}}
{{- define "aether.name" -}}
{{- $name := ternary .Release.Name (printf "%s-aether" .Release.Name) (contains "aether" .Release.Name) -}}
{{- $name | replace "." "-" | trunc 52 | trimSuffix "-" -}}
{{- end }}

{{- define "aether.serviceHost" -}}
{{ include "aether.name" . }}.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "aether.scheme" -}}
{{ if .Values.tls.existingSecret }}https{{ else }}http{{ end }}
{{- end }}

{{- define "aether.secretName" -}}
{{ .Values.existingSecret | default (include "aether.name" .) }}
{{- end }}

{{/* Selects the pods of the nodes, and not those of the Jobs. */}}
{{- define "aether.selector" -}}
app.kubernetes.io/name: aether
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/component: node
{{- end }}

{{- define "aether.labels" -}}
app.kubernetes.io/name: aether
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}
