{{- $name := include "aether.name" . -}}
{{- $scheme := include "aether.scheme" . | upper -}}
{{- $secrets := include "aether.secretVolumes" . | fromYaml -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "aether.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-peers
  # Readiness needs a quorum, so one pod after the other would never get to the second.
  podManagementPolicy: Parallel
  # A pod that is back takes partitions over before the next one stops.
  minReadySeconds: 10
  selector:
    matchLabels: {{- include "aether.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "aether.selector" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        checksum/settings: {{ include "aether.settings" . | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "aether.pod" . | nindent 6 }}
      # The delay of the stop, 30 seconds for requests in flight, and 5 to hand over and close.
      terminationGracePeriodSeconds: {{ add (dig "stop_delay_seconds" 10 .Values.settings) 35 }}
      {{- with .Values.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        {{- with .Values.topologySpreadConstraints }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "aether.selector" $ | nindent 14 }}
        {{- end }}
        {{- end }}
      {{- if .Values.tls.existingSecret }}
      # The command line in a pod asks its own node, by the name in the certificate.
      hostAliases:
        - ip: 127.0.0.1
          hostnames: [{{ include "aether.serviceHost" . }}]
      {{- end }}
      containers:
        - name: aether
          {{- include "aether.container" . | nindent 10 }}
          args: [start]
          ports:
            - { name: http, containerPort: 8080 }
            - { name: cluster, containerPort: 8090 }
          env:
            - name: AETHER_HOST
              value: {{ quote .Values.bindAddress }}
            - name: AETHER_CLUSTER_ID
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - name: AETHER_CLUSTER_PEERS
              valueFrom:
                configMapKeyRef: { name: {{ $name }}, key: peers }
            # Empty, and so without effect, unless Kubernetes copies this label from the machine.
            - name: AETHER_CLUSTER_ZONE
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" }
            {{- if .Values.tls.existingSecret }}
            - name: AETHER_SERVER
              value: https://{{ include "aether.serviceHost" . }}:8080
            {{- end }}
            {{- include "aether.clientEnv" . | nindent 12 }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with .Values.s3.existingSecret }}
          envFrom:
            - secretRef: { name: {{ quote . }} }
          {{- end }}
          # 15 minutes: an empty first pod answers only when it has heard from the others.
          startupProbe:
            httpGet: { path: /health/live, port: http, scheme: {{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 450
          # Not /health/ready: a restart brings no quorum back.
          livenessProbe:
            httpGet: { path: /health/live, port: http, scheme: {{ $scheme }} }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /health/ready, port: http, scheme: {{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts: {{- include "aether.volumeMounts" . | nindent 12 }}
      volumes:
        - name: settings
          configMap:
            name: {{ $name }}
            items: [{ key: aether.toml, path: aether.toml }]
        - name: tmp
          emptyDir: {}
        {{- range $folder, $secret := $secrets }}
        - name: {{ $folder }}
          secret: { secretName: {{ quote $secret }}, defaultMode: 0440 }
        {{- end }}
        {{- with .Values.backup.existingClaim }}
        - name: backup
          persistentVolumeClaim: { claimName: {{ quote . }} }
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  # Kubernetes keeps these claims when there are fewer replicas, and after `helm uninstall`.
  volumeClaimTemplates:
    # Argo CD reports a difference without apiVersion and kind, which the API server adds.
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ quote .Values.persistence.size }} }
