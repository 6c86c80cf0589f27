{{/* aether.toml, the same for all pods and for any number of replicas. */}}
{{- define "aether.settings" -}}
{{- $name := include "aether.name" . -}}
{{- $service := include "aether.serviceHost" . -}}
{{- $public := ternary (list .Values.ingress.host) (list) .Values.ingress.enabled -}}
{{- if (.Values.httpRoute).enabled -}}
  {{- $public = concat $public .Values.httpRoute.hostnames -}}
{{- end -}}
{{- $inside := list $service (printf "%s.cluster.local" $service) (printf "%s.%s" $name .Release.Namespace) $name -}}
{{- $cluster := dict
  "auto_join" true
  "listen" (ternary "[::]:8090" "0.0.0.0:8090" (eq .Values.bindAddress "::"))
  "secret_file" "/run/aether/secrets/cluster-secret"
-}}
{{- $own := dict
  "hosts" (concat $public .Values.hosts $inside)
  "admin_token_file" "/run/aether/secrets/admin-token"
  "encryption_key_file" "/run/aether/secrets/encryption-key"
  "cluster" $cluster
-}}

{{- if .Values.previousSecret -}}
  {{- $_ := set $own "previous_encryption_key_file" "/run/aether/previous/encryption-key" -}}
  {{- $_ = set $cluster "previous_secret_file" "/run/aether/previous/cluster-secret" -}}
{{- end -}}

{{- if .Values.tls.existingSecret -}}
  {{- $_ := set $own "tls_certificate" "/run/aether/tls/tls.crt" -}}
  {{- $_ = set $own "tls_key" "/run/aether/tls/tls.key" -}}
{{- end -}}

{{- if .Values.tls.clusterSecret -}}
  {{- $_ := set $cluster "tls_certificate" "/run/aether/cluster-tls/tls.crt" -}}
  {{- $_ = set $cluster "tls_key" "/run/aether/cluster-tls/tls.key" -}}
  {{- $_ = set $cluster "tls_authority" "/run/aether/cluster-tls/ca.crt" -}}
{{- end -}}

{{- with omit (deepCopy .Values.signIn) "existingSecret" -}}
  {{- if and $.Values.signIn.existingSecret .oidc -}}
    {{- $_ := set .oidc "client_secret_file" "/run/aether/sign-in/client-secret" -}}
  {{- end -}}
  {{- if and $.Values.signIn.existingSecret .ldap -}}
    {{- $_ := set .ldap "bind_password_file" "/run/aether/sign-in/bind-password" -}}
  {{- end -}}
  {{- $_ := set $own "sign_in" . -}}
{{- end -}}

{{- with .Values.storage -}}
  {{- $_ := set $own "storage" . -}}
{{- end -}}

{{- with .Values.backup -}}
  {{- if or .directory .existingClaim -}}
    {{- $_ := set $own "backup" (dict
      "directory" (.directory | default "/var/backups/aether")
      "key_file" "/run/aether/backup-key/backup-key"
      "every" .every
      "keep" (int .keep)
    ) -}}
  {{- end -}}
{{- end -}}

{{- /* The readiness probe takes up to 4 seconds, and proxies and Ingress controllers some more. */ -}}
{{- $defaults := dict "stop_delay_seconds" 10 -}}
{{- mergeOverwrite $defaults (deepCopy .Values.settings) $own | toToml -}}
{{- end }}

{{/* The value of AETHER_CLUSTER_PEERS. */}}
{{- define "aether.peers" -}}
{{- $name := include "aether.name" . -}}
{{- $peers := list -}}
{{- range until (int .Values.replicas) -}}
  {{- $pod := printf "%s-%d" $name . -}}
  {{- $peers = append $peers (printf "%s=%s.%s-peers.%s.svc:8090" $pod $pod $name $.Release.Namespace) -}}
{{- end -}}
{{- join "," $peers -}}
{{- end }}

{{/* What the schema cannot say in words that help. */}}
{{- define "aether.check" -}}
{{- $hasBackup := or .Values.backup.directory .Values.backup.existingClaim -}}
{{- if and .Values.ingress.enabled (not .Values.ingress.host) -}}
  {{- fail "ingress.enabled needs ingress.host, the name under which clients reach the repository" -}}
{{- end -}}
{{- if and (.Values.httpRoute).enabled (not (and .Values.httpRoute.parentRefs .Values.httpRoute.hostnames)) -}}
  {{- fail "httpRoute.enabled needs httpRoute.parentRefs, such as [{name: my-gateway}], and httpRoute.hostnames" -}}
{{- end -}}
{{- if eq (toString .Values.enabled) "false" -}}
  {{- fail "enabled=false has an effect only in a parent chart, whose dependency needs `condition: aether.enabled`" -}}
{{- end -}}
{{- if and .Values.backup.directory .Values.backup.existingClaim -}}
  {{- fail "backups go to backup.directory or to backup.existingClaim: set only one of them" -}}
{{- end -}}
{{- if and $hasBackup (not .Values.backup.existingSecret) -}}
  {{- fail "backups need backup.existingSecret: kubectl create secret generic aether-backup --from-literal=backup-key=$(openssl rand -hex 32)" -}}
{{- end -}}
{{- if and .Values.backup.existingSecret (not $hasBackup) -}}
  {{- fail "backup.existingSecret has no effect without backup.directory or backup.existingClaim" -}}
{{- end -}}
{{- if and .Values.signIn.existingSecret (not (or .Values.signIn.oidc .Values.signIn.ldap)) -}}
  {{- fail "signIn.existingSecret has no effect without signIn.oidc or signIn.ldap" -}}
{{- end -}}
{{- if and .Values.monitoring.podMonitor (not .Values.monitoring.existingSecret) -}}
  {{- fail "monitoring.podMonitor needs monitoring.existingSecret, with a token from: aether token create prometheus --role read" -}}
{{- end -}}
{{- range $key := list "data" "host" "port" "hosts" "tls_certificate" "tls_key" "admin_token_file" "encryption_key" "encryption_key_file" "sign_in" "storage" "backup" -}}
  {{- if hasKey $.Values.settings $key -}}
    {{- fail (printf "settings.%s is set by the chart: see its other values in values.yaml" $key) -}}
  {{- end -}}
{{- end -}}
{{- range $key, $_ := omit (.Values.settings.cluster | default dict) "name" "replace_after" -}}
  {{- fail (printf "settings.cluster.%s is set by the chart; you can set only name and replace_after" $key) -}}
{{- end -}}
{{- end }}
