# 1, or 3 and more for a cluster. Change it with helm, not with kubectl scale. Before you lower it,
# run `aether cluster drain` for each pod that goes.
replicas: 1

image:
  # `docker build .` builds the image. Push it to your registry, and name it here.
  repository: aether
  # The chart's appVersion if empty.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

# A Secret with the keys admin-token, cluster-secret and encryption-key, each of 32 characters or
# more. If empty, the chart makes one, which `helm uninstall` keeps. With Argo CD or
# `helm template` you have to name one.
existingSecret: ""
# While cluster-secret or encryption-key changes: the Secret that has the old ones.
previousSecret: ""

# Further DNS names under which clients reach the repository. The names of the Service, the Ingress
# and the HTTPRoute are added automatically.
hosts: []

# Any other setting of aether.toml, such as `anonymous_read: true`. Put no secret here.
# Pods cannot isolate applications, so `release` tokens need `trust_release_tokens: true`.
settings: {}

# Before `helm upgrade` changes anything, a Job checks the new settings with the new image. "auto"
# runs the Job if Helm finds a running release. Argo CD cannot look that up: set true there, after
# the first sync. Set false for an upgrade that itself creates a Secret or file that the pods need.
checkSettings: auto

# After `helm upgrade`, a Job runs `aether infra upgrade` with admin-token.
upgradeServices: true

persistence:
  # Fixed at the installation. To enlarge the volumes later, edit their claims.
  size: 50Gi
  # The cluster's default if empty.
  storageClass: ""

service:
  type: ClusterIP
  port: 8080
  annotations: {}

# "::" in a cluster with IPv6.
bindAddress: 0.0.0.0

ingress:
  enabled: false
  className: ""
  host: ""
  # A Secret of the type kubernetes.io/tls for the host.
  tlsSecret: ""
  # Many controllers refuse large uploads unless they are told not to. The chart tells ingress-nginx.
  annotations: {}

# A route of the Gateway API, instead of an Ingress.
httpRoute:
  enabled: false
  # The Gateway's listeners, such as [{ name: public, namespace: gateways, sectionName: https }].
  parentRefs: []
  hostnames: []
  # The limit for a whole upload or download. Envoy's default is 15 seconds. Leave it empty if your
  # Gateway does not support timeouts, such as GKE's.
  timeout: 1h
  annotations: {}

tls:
  # HTTPS at the pods: a Secret with tls.crt, tls.key and ca.crt. The certificate has to name
  # <service>.<namespace>.svc. A renewed one is in use without a restart.
  existingSecret: ""
  # Mutual TLS between the pods: a Secret with the same keys, whose certificate is for servers and
  # clients. A renewed one is in use after a restart.
  clusterSecret: ""

# The keys of [sign_in], with one of the tables oidc and ldap.
signIn:
  # A Secret with the key client-secret for oidc, or bind-password for ldap.
  existingSecret: ""
  # oidc: { issuer: https://login.example.com, client_id: aether }
  # ldap: { url: ldaps://ldap.example.com, base: "dc=example,dc=com", bind_dn: "cn=aether" }

# The keys of [storage], which keeps large files in an object store.
storage: {}
  # s3: s3://bucket/prefix
  # cache: 10GB

# The keys of [backup]. The pods take turns.
backup:
  # s3://bucket/prefix; or leave it empty, and name a claim.
  directory: ""
  # A claim that all pods can write to.
  existingClaim: ""
  # A Secret with the key backup-key, from `openssl rand -hex 32`. Keep a copy outside the cluster.
  existingSecret: ""
  every: 1d
  keep: 7

s3:
  # For storage and backup: a Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and perhaps
  # AWS_REGION and AWS_ENDPOINT_URL_S3. Not needed if the service account has a role.
  existingSecret: ""

monitoring:
  # A PodMonitor for the Prometheus Operator.
  podMonitor: false
  # A Secret whose key token has a token that may read. podMonitor requires it.
  existingSecret: ""
  # A PrometheusRule with monitoring/alerts.yaml. One serves all releases that a Prometheus scrapes.
  alerts: false
  # Where your copy of the folder docs is served, for the links of the alerts.
  docsUrl: docs
  # A ConfigMap with monitoring/dashboard.json, for the sidecar of Grafana.
  dashboard: false
  # The labels by which your Prometheus selects monitors and rules.
  labels: {}

# The CPU request is the minimum for a node. The memory request is for up to 200,000 files, and the
# limit for two million. Applications need more.
resources:
  requests: { cpu: 250m, memory: 512Mi }
  limits: { memory: 1Gi }

serviceAccount:
  annotations: {}

# The user of the image. On OpenShift set the three ids to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }

# If empty, the pods are spread over zones and machines as far as there are any.
topologySpreadConstraints: []
affinity: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}

# For files and variables that settings name, such as the password of an upstream.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
