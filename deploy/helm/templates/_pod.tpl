{{/* What the pods of the nodes and of the Jobs have in common. */}}
{{- define "aether.pod" -}}
serviceAccountName: {{ include "aether.name" . }}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- end }}

{{- define "aether.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: { drop: [ALL] }
{{- end }}

{{/* The variables with which the command line is an administrator. */}}
{{- define "aether.clientEnv" -}}
- name: AETHER_TOKEN
  valueFrom:
    secretKeyRef: { name: {{ include "aether.secretName" . | quote }}, key: admin-token }
{{- if .Values.tls.existingSecret }}
- name: NODE_EXTRA_CA_CERTS
  value: /run/aether/tls/ca.crt
{{- end }}
{{- end }}

{{/* The Secrets that the nodes mount, by their folder below /run/aether. */}}
{{- define "aether.secretVolumes" -}}
{{- $all := dict
  "secrets" (include "aether.secretName" .)
  "previous" .Values.previousSecret
  "tls" .Values.tls.existingSecret
  "cluster-tls" .Values.tls.clusterSecret
  "sign-in" .Values.signIn.existingSecret
  "backup-key" .Values.backup.existingSecret
-}}
{{- range $folder, $secret := $all }}
{{- if $secret }}
{{ $folder }}: {{ quote $secret }}
{{- end }}
{{- end }}
{{- end }}

{{/* The mounts of a node, and of the Job that checks its settings. */}}
{{- define "aether.volumeMounts" -}}
- { name: data, mountPath: /var/lib/aether }
- { name: settings, mountPath: /etc/aether, readOnly: true }
- { name: tmp, mountPath: /tmp }
{{- range $folder, $_ := include "aether.secretVolumes" . | fromYaml }}
- { name: {{ $folder }}, mountPath: /run/aether/{{ $folder }}, readOnly: true }
{{- end }}
{{- if .Values.backup.existingClaim }}
- { name: backup, mountPath: /var/backups/aether }
{{- end }}
{{- with .Values.extraVolumeMounts }}
{{ toYaml . }}
{{- end }}
{{- end }}
