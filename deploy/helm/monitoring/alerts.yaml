# Alert rules for Prometheus. Each cluster needs a `job` of its own. Every node reports on the whole
# cluster, so those metrics are aggregated over `instance` and `pod` to give one alert.
groups:
  - name: aether
    rules:
      - alert: AetherDown
        expr: |
          group without (instance, pod, version) (last_over_time(aether_build_info[1d]))
          unless group without (instance, pod, version) (aether_build_info)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "No node of {{ $labels.job }} responds to Prometheus."
          runbook_url: docs/operate/alerts.md#aetherdown

      - alert: AetherNoQuorum
        expr: aether_cluster_has_quorum == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} reaches too few voters, and returns 503 to builds."
          runbook_url: docs/operate/alerts.md#aethernoquorum

      - alert: AetherMemberDown
        expr: min without (instance, pod) (aether_cluster_member_up) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The member {{ $labels.member }} is down."
          runbook_url: docs/operate/alerts.md#aethermemberdown

      - alert: AetherMemberCloned
        expr: max without (instance, pod) (aether_cluster_member_duplicated) == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "A second process claims to be {{ $labels.member }}."
          runbook_url: docs/operate/alerts.md#aethermembercloned

      - alert: AetherCopiesMissing
        expr: |
          sum without (copies) (
            max without (instance, pod) (aether_partitions_lacking_copies)
            + max without (instance, pod) (aether_chunks_lacking_copies)
          ) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} partitions and chunks are under-replicated."
          runbook_url: docs/operate/alerts.md#aethercopiesmissing

      - alert: AetherDataUnreadable
        expr: |
          max without (instance, pod) (aether_partitions_lacking_copies{copies="0"}) > 0
          or max without (instance, pod) (aether_chunks_lacking_copies{copies="0"}) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Some data has no good copy on any node that is up."
          runbook_url: docs/operate/alerts.md#aetherdataunreadable

      - alert: AetherDataDamaged
        expr: aether_records_damaged + aether_chunks_damaged > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} damaged records and chunks."
          runbook_url: docs/operate/alerts.md#aetherdatadamaged

      - alert: AetherDiskFull
        expr: aether_disk_free_bytes < 512 * 1024 * 1024
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The disk of {{ $labels.instance }} has less than 512 MB free."
          runbook_url: docs/operate/alerts.md#aetherdiskfull

      - alert: AetherDiskFillingUp
        expr: |
          aether_disk_free_bytes / aether_disk_total_bytes < 0.1
          or (
            aether_disk_free_bytes / aether_disk_total_bytes < 0.4
            and predict_linear(aether_disk_free_bytes[6h], 3 * 86400) < 0
          )
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full, or will be in three days."
          runbook_url: docs/operate/alerts.md#aetherdiskfillingup

      - alert: AetherDiskSlow
        expr: histogram_quantile(0.99, rate(aether_disk_sync_duration_seconds_bucket[5m])) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Syncs on {{ $labels.instance }} take more than a second."
          runbook_url: docs/operate/alerts.md#aetherdiskslow

      - alert: AetherDiskStalled
        expr: max without (instance, pod) (aether_cluster_member_disk_stalled) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The disk of {{ $labels.member }} does not complete its syncs."
          runbook_url: docs/operate/alerts.md#aetherdiskstalled

      - alert: AetherClockWrong
        expr: max without (instance, pod) (abs(aether_clock_offset_seconds)) > 10
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The clock of {{ $labels.member }} is off by {{ $value | humanizeDuration }}."
          runbook_url: docs/operate/alerts.md#aetherclockwrong

      - alert: AetherClockUnknown
        expr: aether_clock_known == 0 and aether_cluster_has_quorum == 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot verify its clock; age-based deletion is paused."
          runbook_url: docs/operate/alerts.md#aetherclockunknown

      - alert: AetherBackupOld
        expr: min without (instance, pod) (aether_backup_age_seconds) > 2 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "There is no complete backup from the last two days."
          runbook_url: docs/operate/alerts.md#aetherbackupold

      - alert: AetherBackupFailing
        expr: increase(aether_backup_failures_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "A backup by {{ $labels.instance }} failed or skipped damaged files."
          runbook_url: docs/operate/alerts.md#aetherbackupfailing

      - alert: AetherBackupIncomplete
        expr: max without (instance, pod) (aether_backup_omissions) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The latest backup could not copy a data directory or a persistent cache."
          runbook_url: docs/operate/alerts.md#aetherbackupincomplete

      - alert: AetherBackupPaused
        expr: max without (instance, pod) (aether_backup_paused) == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Scheduled backups are paused after a restore. On the production server, run aether backup setup."
          runbook_url: docs/operate/alerts.md#aetherbackuppaused

      - alert: AetherObjectStoreFailing
        expr: aether_storage_failing == 1
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot use the object store."
          runbook_url: docs/operate/alerts.md#aetherobjectstorefailing

      - alert: AetherUpstreamFailing
        expr: |
          sum without (instance, pod, outcome) (
            rate(aether_remote_requests_total{outcome=~"failed|refused"}[15m])
          )
          / sum without (instance, pod, outcome) (
            rate(aether_remote_requests_total{outcome!="outdated"}[15m])
          ) > 0.5
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Most requests to the upstream of {{ $labels.repository }} fail."
          runbook_url: docs/operate/alerts.md#aetherupstreamfailing

      - alert: AetherJobFailing
        expr: aether_job_consecutive_failures > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "The job {{ $labels.name }} keeps failing on {{ $labels.instance }}."
          runbook_url: docs/operate/alerts.md#aetherjobfailing

      - alert: AetherCertificateExpiring
        expr: aether_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.certificate }} of {{ $labels.instance }} expires within 14 days."
          runbook_url: docs/operate/alerts.md#aethercertificateexpiring

      - alert: AetherRouteCertificate
        expr: |
          max without (instance, pod, state)
            (aether_route_certificate_state{state=~"missing|overdue|expired"}) == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.host }} has no certificate, or its renewal is overdue."
          runbook_url: docs/operate/alerts.md#aetherroutecertificate

      - alert: AetherTokenExpiring
        expr: |
          max without (instance, pod) (aether_token_expiry_timestamp_seconds) - time() < 14 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The token {{ $labels.token }}{{ with $labels.user }} of {{ . }}{{ end }} is in use, and expires within 14 days."
          runbook_url: docs/operate/alerts.md#aethertokenexpiring

      - alert: AetherServiceDown
        expr: |
          min without (instance, pod) (aether_service_up) == 0
          unless ignoring (service) min without (instance, pod) (aether_cluster_member_up) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.service }} is unavailable on {{ $labels.member }}."
          runbook_url: docs/operate/alerts.md#aetherservicedown

      - alert: AetherMessagingQuota
        expr: |
          max without (instance, pod, figure) (aether_service_load{figure="stored_bytes"})
          / max without (instance, pod, figure) (aether_service_load{figure="quota_bytes"}) > 0.8
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.blueprint }} uses {{ $value | humanizePercentage }} of its {{ $labels.service }} quota."
          runbook_url: docs/operate/alerts.md#aethermessagingquota

      - alert: AetherCacheFillingUp
        expr: max without (instance, pod) (cache_fill_ratio) > 0.8
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The cache {{ $labels.cache }} is {{ $value | humanizePercentage }} full, and evicts nothing."
          runbook_url: docs/operate/alerts.md#aethercachefillingup

      - alert: AetherSliceUnhealthy
        # The average also finds an instance that is briefly healthy between its crashes.
        expr: |
          max without (instance, pod) (avg_over_time(aether_blueprint_instances_healthy[5m]))
          < min without (instance, pod) (min_over_time(aether_blueprint_instances_desired[5m]))
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.slice }} of {{ $labels.blueprint }} has too few healthy instances."
          runbook_url: docs/operate/alerts.md#aethersliceunhealthy

      - alert: AetherRolloutSlow
        expr: min without (instance, pod) (aether_blueprint_rollout_seconds) > 900
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.blueprint }} has been rolling out for {{ $value | humanizeDuration }}."
          runbook_url: docs/operate/alerts.md#aetherrolloutslow

      - alert: AetherLinkFailing
        expr: min without (instance, pod) (aether_link_up) == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ or $labels.service \"Aether\" }} on {{ $labels.from }} cannot reach {{ $labels.to }} at {{ $labels.address }}{{ with $labels.through }}, so its traffic goes through {{ . }}{{ end }}."
          runbook_url: docs/operate/alerts.md#aetherlinkfailing

      - alert: AetherRequestsFailing
        expr: |
          sum without (instance, pod, method, status) (
            rate(aether_http_requests_total{status=~"5.."}[5m])
          )
          / sum without (instance, pod, method, status) (rate(aether_http_requests_total[5m])) > 0.05
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests get a server error."
          runbook_url: docs/operate/alerts.md#aetherrequestsfailing
