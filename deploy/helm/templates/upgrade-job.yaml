{{- if and .Values.upgradeServices (gt (int .Values.replicas) 0) }}
{{- /* A new image brings new services, but the cluster keeps its versions until it is told. */}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "aether.name" . }}-upgrade
  labels: {{- include "aether.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  # The command waits and repeats by itself; a version that does not start is not tried again.
  backoffLimit: 0
  template:
    metadata:
      labels: {{- include "aether.labels" . | nindent 8 }}
    spec:
      {{- include "aether.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: upgrade
          {{- include "aether.container" . | nindent 10 }}
          # Five minutes for each pod that Kubernetes has yet to replace.
          args: [infra, upgrade, --wait-for-nodes, {{ mul .Values.replicas 300 | quote }}]
          env:
            - name: AETHER_SERVER
              value: {{ include "aether.scheme" . }}://{{ include "aether.serviceHost" . }}:{{ .Values.service.port }}
            {{- include "aether.clientEnv" . | nindent 12 }}
          resources:
            requests: { cpu: 50m, memory: 128Mi }
            limits: { memory: 256Mi }
      {{- with .Values.tls.existingSecret }}
          volumeMounts:
            - { name: tls, mountPath: /run/aether/tls, readOnly: true }
      volumes:
        - name: tls
          secret:
            secretName: {{ quote . }}
            items: [{ key: ca.crt, path: ca.crt }]
      {{- end }}
{{- end }}
