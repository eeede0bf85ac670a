# Alert rules for Cairn. docs/operate/alerts.md says what to do about each alert.
#
# The rules expect jobs whose names start with "cairn", and a target label "cluster" if there is
# more than one cluster. Every node reports on the whole cluster, so the rules aggregate over the
# nodes: one fault is one alert, and a node that is cut off does not speak for the others.
#
# Test changes with: promtool test rules *.test.yml
groups:
  - name: cairn-consensus
    rules:
      # The share of the scraped nodes that see a node as up.
      - record: cluster_node_zone:cairn_node_up:avg
        expr: avg by (cluster, node, zone) (cairn_node_up)
      # Warning and critical conditions that at least half of the scraped nodes report.
      - record: cluster_condition:cairn_condition:agreed
        expr: |
          count by (cluster, condition) (group by (cluster, condition, instance) (cairn_condition{severity!="info"}))
            >= on (cluster) group_left () count by (cluster) (group by (cluster, instance) (cairn_healthy)) / 2
      # The disks that those conditions affect.
      - record: cluster_condition_disk:cairn_disk_condition:agreed
        expr: |
          group by (cluster, condition, disk, node, path, device, serial) (cairn_disk_condition == 1)
            and on (cluster, condition) cluster_condition:cairn_condition:agreed
      # The first rule, without the nodes that are drained and so may be switched off.
      - record: cluster_node_zone:cairn_node_up:needed
        expr: cluster_node_zone:cairn_node_up:avg unless on (cluster, node) (max by (cluster, node) (cairn_node_drained) == 1)

  - name: cairn-availability
    rules:
      - alert: CairnUnreachable
        expr: max by (cluster) (up{job=~"cairn.*"}) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot scrape any node of cluster {{ $labels.cluster }}."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnunreachable

      - alert: CairnNotScraped
        expr: |
          absent(up{job=~"cairn.*"})
          or (group by (cluster) (last_over_time(up{job=~"cairn.*"}[6h])) unless group by (cluster) (up{job=~"cairn.*"}))
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus has no targets for {{ with $labels.cluster }}cluster {{ . }}{{ else }}any Cairn cluster{{ end }}."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnnotscraped

      # Quiet if nodes that are down explain the failed scrapes.
      - alert: CairnScrapeFailing
        expr: |
          max by (cluster, instance) (up{job=~"cairn.*"}) == 0
          and on (cluster) (sum by (cluster) (up{job=~"cairn.*"}) < count by (cluster) (cluster_node_zone:cairn_node_up:avg > 0.5))
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }} in cluster {{ $labels.cluster }}."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnscrapefailing

      - alert: CairnNodeDown
        expr: cluster_node_zone:cairn_node_up:needed <= 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} of cluster {{ $labels.cluster }} is down."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnnodedown

      - alert: CairnNodeRestarting
        expr: max by (cluster, instance) (changes(process_start_time_seconds{job=~"cairn.*"}[1h])) > 4
        labels: {severity: warning}
        annotations:
          summary: "The node at {{ $labels.instance }} in cluster {{ $labels.cluster }} keeps restarting."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnnoderestarting

      - alert: CairnZoneDown
        expr: max by (cluster, zone) (cluster_node_zone:cairn_node_up:needed) <= 0.5
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "No node in zone {{ $labels.zone }} of cluster {{ $labels.cluster }} is up."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnzonedown

      - alert: CairnNoQuorum
        expr: max by (cluster, group) (cairn_group_quorum) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Raft group {{ $labels.group }} of cluster {{ $labels.cluster }} has no quorum."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnnoquorum

      - alert: CairnMetadataFault
        expr: cluster_condition:cairn_condition:agreed{condition=~"metadata-disk-hung|replica-halted|replicas-disagree|replica-damaged|group-time-ahead|root-silent"}
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The metadata of cluster {{ $labels.cluster }} needs attention: {{ $labels.condition }}."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnmetadatafault

  - name: cairn-data
    rules:
      - alert: CairnDataUnreadable
        expr: cluster_condition:cairn_condition:agreed{condition=~"data-unreadable|journal-lost|journal-unavailable"}
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Some data in cluster {{ $labels.cluster }} cannot be read: {{ $labels.condition }}."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairndataunreadable

      - alert: CairnDataUnwritable
        expr: cluster_condition:cairn_condition:agreed{condition="data-unwritable"}
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster }} rejects new data."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairndataunwritable

      - alert: CairnDataLost
        expr: cluster_condition:cairn_condition:agreed{condition="data-lost"}
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A blob in cluster {{ $labels.cluster }} has too few good shards."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairndatalost

      # During a rolling upgrade some node is always catching up.
      - alert: CairnRedundancyReduced
        expr: |
          cluster_condition:cairn_condition:agreed{condition=~"redundancy-reduced|repairing|debts|debts-unknown|bad-shards|journal-damaged|group-reduced|replica-behind|replica-muted"}
          unless on (cluster) cluster_condition:cairn_condition:agreed{condition="versions-differ"}
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }} has not regained its redundancy in an hour: {{ $labels.condition }}."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnredundancyreduced

      - alert: CairnDiskFault
        expr: |
          cluster_condition_disk:cairn_disk_condition:agreed{condition=~"disk-failed|disk-hung|disk-missing|disk-out|disk-slow|journal-missing"}
            or on (cluster, condition) cluster_condition:cairn_condition:agreed{condition=~"disk-failed|disk-hung|disk-missing|disk-out|disk-slow|journal-missing"}
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ if $labels.disk }}Disk {{ $labels.disk }} of node {{ $labels.node }} in{{ else }}A disk of{{ end }} cluster {{ $labels.cluster }} needs attention: {{ $labels.condition }}."
          description: >-
            {{ if $labels.disk }}Path {{ or $labels.path "unknown" }}, device {{ or $labels.device "unknown" }}, serial {{ or $labels.serial "unknown" }}
            {{- with printf "max(cairn_disk_fill_ratio{cluster=%q,disk=%q} >= 0)" $labels.cluster $labels.disk | query }}, {{ . | first | value | humanizePercentage }} full{{ end }}
            {{- with printf "max(cairn_disk_write_latency_seconds{cluster=%q,disk=%q} >= 0)" $labels.cluster $labels.disk | query }}, latency {{ . | first | value | humanizeDuration }}{{ end }}.{{ end }}
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairndiskfault

      - alert: CairnDamageFound
        expr: cluster_condition:cairn_condition:agreed{condition=~"damage-found|volume-impaired"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }} has recovered from damage: {{ $labels.condition }}."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairndamagefound

      - alert: CairnScrubOverdue
        expr: cluster_condition:cairn_condition:agreed{condition=~"scrub-overdue|comparison-overdue"}
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }} is late in verifying its data: {{ $labels.condition }}."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnscruboverdue

      - alert: CairnBackupMissing
        expr: cluster_condition:cairn_condition:agreed{condition=~"no-recent-backup|backup-failed"}
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The metadata backup of cluster {{ $labels.cluster }} needs attention: {{ $labels.condition }}."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnbackupmissing

      - alert: CairnOffsiteBackupAtRisk
        expr: cluster_condition:cairn_condition:agreed{condition=~"offsite-late|offsite-failed|offsite-damaged|offsite-excluded|offsite-kit-unsaved"}
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The off-site backup of cluster {{ $labels.cluster }} needs attention: {{ $labels.condition }}."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnoffsitebackupatrisk

  - name: cairn-capacity
    rules:
      - alert: CairnFull
        expr: cluster_condition:cairn_condition:agreed{condition=~"cluster-full|metadata-disk-full"}
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster }} is out of space: {{ $labels.condition }}."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnfull

      - alert: CairnSpaceLow
        expr: |
          cluster_condition_disk:cairn_disk_condition:agreed{condition=~"disk-nearly-full|disk-full|journal-full"}
            or on (cluster, condition) cluster_condition:cairn_condition:agreed{condition=~"disk-nearly-full|disk-full|journal-full"}
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ if $labels.disk }}Disk {{ $labels.disk }} of node {{ $labels.node }} in{{ else }}A disk of{{ end }} cluster {{ $labels.cluster }} is low on space: {{ $labels.condition }}."
          description: >-
            {{ if $labels.disk }}Path {{ or $labels.path "unknown" }}, device {{ or $labels.device "unknown" }}, serial {{ or $labels.serial "unknown" }}
            {{- with printf "max(cairn_disk_fill_ratio{cluster=%q,disk=%q} >= 0)" $labels.cluster $labels.disk | query }}, {{ . | first | value | humanizePercentage }} full{{ end }}
            {{- with printf "max(cairn_disk_write_latency_seconds{cluster=%q,disk=%q} >= 0)" $labels.cluster $labels.disk | query }}, latency {{ . | first | value | humanizeDuration }}{{ end }}.{{ end }}
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnspacelow

      - alert: CairnFillingUp
        expr: |
          max by (cluster) (predict_linear(cairn_disk_bytes{state="free"}[6h], 4 * 86400)) < 0
          and max by (cluster) (cairn_disk_bytes{state="used"}) > max by (cluster) (cairn_disk_bytes{state="free"})
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "At its current rate, cluster {{ $labels.cluster }} is full within 4 days."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnfillingup

  - name: cairn-services
    rules:
      - alert: CairnS3Errors
        expr: |
          sum by (cluster) (rate(cairn_s3_errors_total{code=~"InternalError|ServiceUnavailable"}[5m]))
            > 0.05 * sum by (cluster) (rate(cairn_s3_requests_total[5m]))
          and sum by (cluster) (rate(cairn_s3_errors_total{code=~"InternalError|ServiceUnavailable"}[5m])) > 0.05
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "More than 5 % of the S3 requests to cluster {{ $labels.cluster }} fail."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairns3errors

      - alert: CairnS3Throttled
        expr: |
          sum by (cluster) (rate(cairn_s3_errors_total{code="SlowDown"}[5m]))
            > 0.05 * sum by (cluster) (rate(cairn_s3_requests_total[5m]))
          and sum by (cluster) (rate(cairn_s3_errors_total{code="SlowDown"}[5m])) > 0.05
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "More than 5 % of the S3 requests to cluster {{ $labels.cluster }} get SlowDown."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairns3throttled

      # The time of other operations depends on their size and on the client's network.
      - alert: CairnS3Slow
        expr: histogram_quantile(0.99, sum by (cluster, le) (rate(cairn_s3_request_seconds_bucket{operation=~"HeadObject|DeleteObject"}[5m]))) > 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Small S3 requests to cluster {{ $labels.cluster }} take more than a second at the 99th percentile."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairns3slow

      - alert: CairnVolumeErrors
        expr: sum by (cluster) (rate(cairn_nbd_failed_requests_total[5m])) > 0
        for: 6m
        labels: {severity: critical}
        annotations:
          summary: "Volumes of cluster {{ $labels.cluster }} keep returning I/O errors."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnvolumeerrors

      - alert: CairnMountErrors
        expr: |
          sum by (cluster) (rate(cairn_files_failed_calls_total[5m]))
            > 0.05 * sum by (cluster) (rate(cairn_files_call_seconds_count[5m]))
          and sum by (cluster) (rate(cairn_files_failed_calls_total[5m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than 5 % of the calls of mounts to cluster {{ $labels.cluster }} fail."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnmounterrors

      - alert: CairnEventsDelayed
        expr: max by (cluster, bucket, target) (cairn_s3_events_oldest_seconds) > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Events of bucket {{ $labels.bucket }} in cluster {{ $labels.cluster }} have waited an hour for target {{ $labels.target }}."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairneventsdelayed

      - alert: CairnReplicationDelayed
        expr: max by (cluster, bucket, destination) (cairn_s3_replication_latency_seconds) > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The replication of bucket {{ $labels.bucket }} in cluster {{ $labels.cluster }} is more than an hour behind."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnreplicationdelayed

      - alert: CairnAuditRecordsLost
        expr: sum by (cluster) (increase(cairn_audit_records_total{outcome="lost"}[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }} has lost audit records."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnauditrecordslost

  - name: cairn-maintenance
    rules:
      - alert: CairnCertificateExpiring
        expr: min by (cluster, node, certificate) (cairn_certificate_expiry_timestamp_seconds) - time() < 14 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.certificate }} certificate of {{ $labels.node }} in cluster {{ $labels.cluster }} expires within 14 days."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairncertificateexpiring

      # It fires a day early, because an expired certificate can stop the scrapes.
      - alert: CairnCertificateExpired
        expr: min by (cluster, node, certificate) (cairn_certificate_expiry_timestamp_seconds) - time() < 86400
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The {{ $labels.certificate }} certificate of {{ $labels.node }} in cluster {{ $labels.cluster }} has expired, or will within a day."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairncertificateexpired

      - alert: CairnClockSkew
        expr: cluster_condition:cairn_condition:agreed{condition="clock-skew"}
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The clock of a node in cluster {{ $labels.cluster }} is wrong."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnclockskew

      - alert: CairnUpgradeStalled
        expr: cluster_condition:cairn_condition:agreed{condition="versions-differ"}
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "The nodes of cluster {{ $labels.cluster }} have run different versions for 6 hours."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnupgradestalled

      - alert: CairnChangeUnfinished
        expr: group by (cluster, condition) (cairn_condition{condition=~"upgrade-not-finalized|ca-rotating"})
        for: 24h
        labels: {severity: info}
        annotations:
          summary: "Cluster {{ $labels.cluster }} has had the condition {{ $labels.condition }} for a day."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnchangeunfinished

      # Covers every condition that no other alert does, including those of later versions.
      - alert: CairnOtherCondition
        expr: |
          cluster_condition:cairn_condition:agreed{
            condition!~"node-down|node-suspect|node-unknown|zone-down|no-quorum|no-root-quorum|certificate-expiring",
            condition!~"certificate-expired|replica-halted|replicas-disagree|replica-damaged|group-time-ahead|root-silent",
            condition!~"data-unreadable|journal-lost|journal-unavailable|data-lost|redundancy-reduced|repairing|debts|bad-shards|journal-damaged",
            condition!~"group-reduced|replica-behind|replica-muted|disk-failed|disk-missing|disk-out|disk-slow|journal-missing",
            condition!~"damage-found|volume-impaired|scrub-overdue|comparison-overdue|no-recent-backup|backup-failed|cluster-full",
            condition!~"offsite-late|offsite-failed|offsite-damaged|offsite-excluded|offsite-kit-unsaved",
            condition!~"metadata-disk-hung|disk-hung|debts-unknown|data-unwritable",
            condition!~"metadata-disk-full|disk-nearly-full|disk-full|journal-full|clock-skew|versions-differ",
          }
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }} has the condition {{ $labels.condition }}."
          runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnothercondition
