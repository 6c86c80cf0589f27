{{- /* Runs `aether start --check` with the new image and settings, before an upgrade changes anything. */}}
{{- $name := include "aether.name" . }}
{{- $mode := ternary (toString .Values.checkSettings) "auto" (hasKey .Values "checkSettings") }}
{{- /* A subchart may be enabled by an upgrade. Its ServiceAccount and Secret do not exist then. */}}
{{- $isRunning := and (eq $mode "auto") (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) }}
{{- if and (or (eq $mode "true") $isRunning) (gt (int .Values.replicas) 0) }}
{{- $secrets := include "aether.secretVolumes" . | fromYaml }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-check
  labels: {{- include "aether.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {{- include "aether.labels" . | nindent 8 }}
      annotations:
        # The ConfigMap still has the old settings.
        settings: {{ include "aether.settings" . | quote }}
    spec:
      {{- include "aether.pod" . | nindent 6 }}
      restartPolicy: Never
      # One of extraVolumes may be attachable to only one machine.
      affinity:
        {{- with (.Values.affinity).nodeAffinity }}
        nodeAffinity: {{- toYaml . | nindent 10 }}
        {{- end }}
        podAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "aether.selector" . | nindent 20 }}
      containers:
        - name: check
          {{- include "aether.container" . | nindent 10 }}
          args: [start, --check]
          env:
            - name: AETHER_HOST
              value: {{ quote .Values.bindAddress }}
            - name: AETHER_CLUSTER_ID
              value: {{ $name }}-0
            - name: AETHER_CLUSTER_PEERS
              value: {{ include "aether.peers" . | quote }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with .Values.s3.existingSecret }}
          envFrom:
            - secretRef: { name: {{ quote . }} }
          {{- end }}
          resources:
            requests: { cpu: 50m, memory: 128Mi }
            limits: { memory: 512Mi }
          volumeMounts: {{- include "aether.volumeMounts" . | nindent 12 }}
      volumes:
        - name: settings
          downwardAPI:
            items:
              - path: aether.toml
                fieldRef: { fieldPath: "metadata.annotations['settings']" }
        - { name: data, emptyDir: {} }
        - { name: tmp, emptyDir: {} }
        {{- if .Values.backup.existingClaim }}
        - { name: backup, emptyDir: {} }
        {{- end }}
        {{- /* Optional, so that a missing Secret fails the check instead of keeping it pending. */}}
        {{- range $folder, $secret := $secrets }}
        - name: {{ $folder }}
          secret: { secretName: {{ quote $secret }}, defaultMode: 0440, optional: true }
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
