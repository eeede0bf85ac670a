# Run with: promtool test rules *.test.yml
#
# Each alert is checked before its time, while it fires, and after the fault has ended. Cluster a has
# the fault, and several of its nodes report it. Clusters b and c come close, and must stay quiet.
rule_files: [cairn.rules.yml]
evaluation_interval: 1m
group_eval_order: [cairn-consensus, cairn-availability, cairn-data, cairn-capacity, cairn-services, cairn-maintenance]
tests:
  - name: CairnUnreachable
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",instance="1",job="cairn-a"}', values: 0x7 1x5}
      - {series: 'up{cluster="a",instance="2",job="cairn-a"}', values: 0x7 1x5}
      - {series: 'up{cluster="b",instance="1",job="cairn-b"}', values: 1x13}
      - {series: 'up{cluster="c",instance="1",job="other"}', values: 0x13}
    alert_rule_test:
      - {alertname: CairnUnreachable, eval_time: 4m}
      - alertname: CairnUnreachable
        eval_time: 6m
        exp_alerts:
          - exp_labels: {cluster: a, severity: critical}
            exp_annotations:
              summary: "Prometheus cannot scrape any node of cluster a."
              runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnunreachable
      - {alertname: CairnUnreachable, eval_time: 9m}

  - name: CairnNotScraped
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",instance="1",job="cairn-a"}', values: 1 stale _x12 1x5}
      - {series: 'up{cluster="a",instance="2",job="cairn-a"}', values: 1 stale _x12 1x5}
      - {series: 'up{cluster="b",instance="1",job="cairn-b"}', values: 1x20}
    alert_rule_test:
      - {alertname: CairnNotScraped, eval_time: 10m}
      - alertname: CairnNotScraped
        eval_time: 12m
        exp_alerts:
          - exp_labels: {cluster: a, severity: critical}
            exp_annotations:
              summary: "Prometheus has no targets for cluster a."
              runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnnotscraped
      - {alertname: CairnNotScraped, eval_time: 15m}

  - name: CairnScrapeFailing
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",instance="1",job="cairn"}', values: 1x25}
      - {series: 'up{cluster="a",instance="2",job="cairn"}', values: 0x17 1x7}
      - {series: 'cairn_node_up{cluster="a",instance="1",node="a1",zone="a"}', values: 1x25}
      - {series: 'cairn_node_up{cluster="a",instance="1",node="b1",zone="b"}', values: 1x25}
    alert_rule_test:
      - {alertname: CairnScrapeFailing, eval_time: 14m}
      - alertname: CairnScrapeFailing
        eval_time: 16m
        exp_alerts:
          - exp_labels: {cluster: a, instance: "2", severity: warning}
            exp_annotations:
              summary: "Prometheus cannot scrape 2 in cluster a."
              runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnscrapefailing
      - {alertname: CairnScrapeFailing, eval_time: 19m}

  - name: CairnNodeDown
    interval: 1m
    input_series:
      - {series: 'cairn_node_up{cluster="a",instance="1",node="a2",zone="a"}', values: 0x12 1x5}
      - {series: 'cairn_node_up{cluster="a",instance="2",node="a2",zone="a"}', values: 0x12 1x5}
      - {series: 'cairn_node_up{cluster="a",instance="1",node="a1",zone="a"}', values: 1x18}
      - {series: 'cairn_node_up{cluster="a",instance="2",node="a1",zone="a"}', values: 1x18}
    alert_rule_test:
      - {alertname: CairnNodeDown, eval_time: 9m}
      - alertname: CairnNodeDown
        eval_time: 11m
        exp_alerts:
          - exp_labels: {cluster: a, node: a2, zone: a, severity: warning}
            exp_annotations:
              summary: "Node a2 of cluster a is down."
              runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnnodedown
      - {alertname: CairnNodeDown, eval_time: 14m}

  - name: CairnZoneDown
    interval: 1m
    input_series:
      - {series: 'cairn_node_up{cluster="a",instance="1",node="a1",zone="a"}', values: 0x25}
      - {series: 'cairn_node_up{cluster="a",instance="2",node="a1",zone="a"}', values: 0x25}
      - {series: 'cairn_node_up{cluster="a",instance="1",node="a2",zone="a"}', values: 0x17 1x7}
      - {series: 'cairn_node_up{cluster="a",instance="2",node="a2",zone="a"}', values: 0x17 1x7}
    alert_rule_test:
      - {alertname: CairnZoneDown, eval_time: 14m}
      - alertname: CairnZoneDown
        eval_time: 16m
        exp_alerts:
          - exp_labels: {cluster: a, zone: a, severity: critical}
            exp_annotations:
              summary: "No node in zone a of cluster a is up."
              runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnzonedown
      - {alertname: CairnZoneDown, eval_time: 19m}

  - name: CairnNoQuorum
    interval: 1m
    input_series:
      - {series: 'cairn_group_quorum{cluster="a",instance="1",group="meta 1"}', values: 0x9}
      - {series: 'cairn_group_quorum{cluster="a",instance="2",group="meta 1"}', values: 0x4 1x4}
      - {series: 'cairn_group_quorum{cluster="b",instance="1",group="meta 1"}', values: 1x9}
    alert_rule_test:
      - {alertname: CairnNoQuorum, eval_time: 1m}
      - alertname: CairnNoQuorum
        eval_time: 3m
        exp_alerts:
          - exp_labels: {cluster: a, group: meta 1, severity: critical}
            exp_annotations:
              summary: "Raft group meta 1 of cluster a has no quorum."
              runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnnoquorum
      - {alertname: CairnNoQuorum, eval_time: 6m}

  - name: CairnMetadataFault
    interval: 1m
    input_series:
      - {series: 'cairn_healthy{cluster="a",instance="1"}', values: 0x14}
      - {series: 'cairn_healthy{cluster="a",instance="2"}', values: 0x14}
      - {series: 'cairn_condition{cluster="a",instance="1",condition="replica-halted",severity="warning"}', values: 1x7 stale}
      - {series: 'cairn_condition{cluster="a",instance="2",condition="replica-halted",severity="warning"}', values: 1x7 stale}
    alert_rule_test:
      - {alertname: CairnMetadataFault, eval_time: 4m}
      - alertname: CairnMetadataFault
        eval_time: 6m
        exp_alerts:
          - exp_labels: {cluster: a, condition: replica-halted, severity: critical}
            exp_annotations:
              summary: "The metadata of cluster a needs attention: replica-halted."
              runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnmetadatafault
      - {alertname: CairnMetadataFault, eval_time: 10m}

  - name: CairnDataUnreadable
    interval: 1m
    input_series:
      - {series: 'cairn_healthy{cluster="a",instance="1"}', values: 0x11}
      - {series: 'cairn_healthy{cluster="a",instance="2"}', values: 0x11}
      - {series: 'cairn_condition{cluster="a",instance="1",condition="data-unreadable",severity="warning"}', values: 1x4 stale}
      - {series: 'cairn_condition{cluster="a",instance="2",condition="data-unreadable",severity="warning"}', values: 1x4 stale}
    alert_rule_test:
      - {alertname: CairnDataUnreadable, eval_time: 1m}
      - alertname: CairnDataUnreadable
        eval_time: 3m
        exp_alerts:
          - exp_labels: {cluster: a, condition: data-unreadable, severity: critical}
            exp_annotations:
              summary: "Some data in cluster a cannot be read: data-unreadable."
              runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairndataunreadable
      - {alertname: CairnDataUnreadable, eval_time: 7m}

  - name: CairnDataUnwritable
    interval: 1m
    input_series:
      - {series: 'cairn_healthy{cluster="a",instance="1"}', values: 0x11}
      - {series: 'cairn_healthy{cluster="a",instance="2"}', values: 0x11}
      - {series: 'cairn_condition{cluster="a",instance="1",condition="data-unwritable",severity="warning"}', values: 1x4 stale}
      - {series: 'cairn_condition{cluster="a",instance="2",condition="data-unwritable",severity="warning"}', values: 1x4 stale}
    alert_rule_test:
      - {alertname: CairnDataUnwritable, eval_time: 1m}
      - alertname: CairnDataUnwritable
        eval_time: 3m
        exp_alerts:
          - exp_labels: {cluster: a, condition: data-unwritable, severity: critical}
            exp_annotations:
              summary: "Cluster a rejects new data."
              runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairndataunwritable
      - {alertname: CairnDataUnwritable, eval_time: 7m}

  - name: CairnDataLost
    interval: 1m
    input_series:
      - {series: 'cairn_healthy{cluster="a",instance="1"}', values: 0x10}
      - {series: 'cairn_healthy{cluster="a",instance="2"}', values: 0x10}
      - {series: 'cairn_condition{cluster="a",instance="1",condition="data-lost",severity="warning"}', values: 1x3 stale}
      - {series: 'cairn_condition{cluster="a",instance="2",condition="data-lost",severity="warning"}', values: 1x3 stale}
    alert_rule_test:
      - {alertname: CairnDataLost, eval_time: 0m}
      - alertname: CairnDataLost
        eval_time: 2m
        exp_alerts:
          - exp_labels: {cluster: a, condition: data-lost, severity: critical}
            exp_annotations:
              summary: "A blob in cluster a has too few good shards."
              runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairndatalost
      - {alertname: CairnDataLost, eval_time: 6m}

  - name: CairnDiskFault
    interval: 1m
    input_series:
      - {series: 'cairn_healthy{cluster="a",instance="1"}', values: 0x19}
      - {series: 'cairn_healthy{cluster="a",instance="2"}', values: 0x19}
      - {series: 'cairn_condition{cluster="a",instance="1",condition="disk-failed",severity="warning"}', values: 1x12 stale}
      - {series: 'cairn_condition{cluster="a",instance="2",condition="disk-failed",severity="warning"}', values: 1x12 stale}
    alert_rule_test:
      - {alertname: CairnDiskFault, eval_time: 9m}
      - alertname: CairnDiskFault
        eval_time: 11m
        exp_alerts:
          - exp_labels: {cluster: a, condition: disk-failed, severity: warning}
            exp_annotations:
              summary: "A disk of cluster a needs attention: disk-failed."
              description: ""
              runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairndiskfault
      - {alertname: CairnDiskFault, eval_time: 15m}

  - name: Alerts about a disk name it
    interval: 1m
    input_series:
      - {series: 'cairn_healthy{cluster="a",instance="1"}', values: 0x19}
      - {series: 'cairn_condition{cluster="a",instance="1",condition="disk-slow",severity="warning"}', values: 1x19}
      - {series: 'cairn_condition{cluster="a",instance="1",condition="disk-nearly-full",severity="warning"}', values: 1x19}
      - {series: 'cairn_disk_condition{cluster="a",instance="1",condition="disk-slow",disk="7",node="b1",path="/srv/1",device="/dev/sdb",serial="WD-1"}', values: 1x19}
      - {series: 'cairn_disk_condition{cluster="a",instance="1",condition="disk-nearly-full",disk="7",node="b1",path="/srv/1",device="/dev/sdb",serial="WD-1"}', values: 1x19}
      - {series: 'cairn_disk_fill_ratio{cluster="a",instance="1",disk="7",node="b1",path="/srv/1",device="/dev/sdb",serial="WD-1"}', values: 0.9x19}
      - {series: 'cairn_disk_write_latency_seconds{cluster="a",instance="1",disk="7",node="b1",path="/srv/1",device="/dev/sdb",serial="WD-1"}', values: 0.25x19}
    alert_rule_test:
      - alertname: CairnDiskFault
        eval_time: 11m
        exp_alerts:
          - exp_labels: {cluster: a, condition: disk-slow, severity: warning, disk: "7", node: b1, path: /srv/1, device: /dev/sdb, serial: WD-1}
            exp_annotations:
              summary: "Disk 7 of node b1 in cluster a needs attention: disk-slow."
              description: "Path /srv/1, device /dev/sdb, serial WD-1, 90% full, latency 250ms."
              runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairndiskfault
      - alertname: CairnSpaceLow
        eval_time: 16m
        exp_alerts:
          - exp_labels: {cluster: a, condition: disk-nearly-full, severity: warning, disk: "7", node: b1, path: /srv/1, device: /dev/sdb, serial: WD-1}
            exp_annotations:
              summary: "Disk 7 of node b1 in cluster a is low on space: disk-nearly-full."
              description: "Path /srv/1, device /dev/sdb, serial WD-1, 90% full, latency 250ms."
              runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnspacelow

  - name: A drained node may be switched off
    interval: 1m
    input_series:
      - {series: 'cairn_node_up{cluster="a",instance="1",node="d1",zone="d"}', values: 0x19}
      - {series: 'cairn_node_drained{cluster="a",instance="1",node="d1",zone="d"}', values: 1x19}
    alert_rule_test:
      - {alertname: CairnNodeDown, eval_time: 18m}
      - {alertname: CairnZoneDown, eval_time: 18m}

  - name: CairnDamageFound
    interval: 1m
    input_series:
      - {series: 'cairn_healthy{cluster="a",instance="1"}', values: 0x14}
      - {series: 'cairn_healthy{cluster="a",instance="2"}', values: 0x14}
      - {series: 'cairn_condition{cluster="a",instance="1",condition="damage-found",severity="warning"}', values: 1x7 stale}
      - {series: 'cairn_condition{cluster="a",instance="2",condition="damage-found",severity="warning"}', values: 1x7 stale}
    alert_rule_test:
      - {alertname: CairnDamageFound, eval_time: 4m}
      - alertname: CairnDamageFound
        eval_time: 6m
        exp_alerts:
          - exp_labels: {cluster: a, condition: damage-found, severity: warning}
            exp_annotations:
              summary: "Cluster a has recovered from damage: damage-found."
              runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairndamagefound
      - {alertname: CairnDamageFound, eval_time: 10m}

  - name: CairnFull
    interval: 1m
    input_series:
      - {series: 'cairn_healthy{cluster="a",instance="1"}', values: 0x11}
      - {series: 'cairn_healthy{cluster="a",instance="2"}', values: 0x11}
      - {series: 'cairn_condition{cluster="a",instance="1",condition="cluster-full",severity="warning"}', values: 1x4 stale}
      - {series: 'cairn_condition{cluster="a",instance="2",condition="cluster-full",severity="warning"}', values: 1x4 stale}
    alert_rule_test:
      - {alertname: CairnFull, eval_time: 1m}
      - alertname: CairnFull
        eval_time: 3m
        exp_alerts:
          - exp_labels: {cluster: a, condition: cluster-full, severity: critical}
            exp_annotations:
              summary: "Cluster a is out of space: cluster-full."
              runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnfull
      - {alertname: CairnFull, eval_time: 7m}

  - name: CairnSpaceLow
    interval: 1m
    input_series:
      - {series: 'cairn_healthy{cluster="a",instance="1"}', values: 0x24}
      - {series: 'cairn_healthy{cluster="a",instance="2"}', values: 0x24}
      - {series: 'cairn_condition{cluster="a",instance="1",condition="disk-nearly-full",severity="warning"}', values: 1x17 stale}
      - {series: 'cairn_condition{cluster="a",instance="2",condition="disk-nearly-full",severity="warning"}', values: 1x17 stale}
    alert_rule_test:
      - {alertname: CairnSpaceLow, eval_time: 14m}
      - alertname: CairnSpaceLow
        eval_time: 16m
        exp_alerts:
          - exp_labels: {cluster: a, condition: disk-nearly-full, severity: warning}
            exp_annotations:
              summary: "A disk of cluster a is low on space: disk-nearly-full."
              description: ""
              runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnspacelow
      - {alertname: CairnSpaceLow, eval_time: 20m}

  - name: CairnS3Errors
    interval: 1m
    input_series:
      - {series: 'cairn_s3_errors_total{cluster="a",instance="1",code="InternalError"}', values: 0+60x14 840x9}
      - {series: 'cairn_s3_errors_total{cluster="a",instance="2",code="InternalError"}', values: 0+60x14 840x9}
      - {series: 'cairn_s3_requests_total{cluster="a",instance="1"}', values: 0+600x24}
      - {series: 'cairn_s3_requests_total{cluster="a",instance="2"}', values: 0+600x24}
      - {series: 'cairn_s3_errors_total{cluster="b",instance="1",code="InternalError"}', values: 0+6x24}
      - {series: 'cairn_s3_requests_total{cluster="b",instance="1"}', values: 0+600x24}
      - {series: 'cairn_s3_errors_total{cluster="c",instance="1",code="InternalError"}', values: 0+1x24}
      - {series: 'cairn_s3_requests_total{cluster="c",instance="1"}', values: 0+1x24}
      - {series: 'cairn_s3_errors_total{cluster="b",instance="1",code="NoSuchKey"}', values: 0+300x24}
    alert_rule_test:
      - {alertname: CairnS3Errors, eval_time: 9m}
      - alertname: CairnS3Errors
        eval_time: 13m
        exp_alerts:
          - exp_labels: {cluster: a, severity: critical}
            exp_annotations:
              summary: "More than 5 % of the S3 requests to cluster a fail."
              runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairns3errors
      - {alertname: CairnS3Errors, eval_time: 21m}

  - name: CairnS3Throttled
    interval: 1m
    input_series:
      - {series: 'cairn_s3_errors_total{cluster="a",instance="1",code="SlowDown"}', values: 0+60x19 1140x9}
      - {series: 'cairn_s3_errors_total{cluster="a",instance="2",code="SlowDown"}', values: 0+60x19 1140x9}
      - {series: 'cairn_s3_requests_total{cluster="a",instance="1"}', values: 0+600x29}
      - {series: 'cairn_s3_requests_total{cluster="a",instance="2"}', values: 0+600x29}
      - {series: 'cairn_s3_errors_total{cluster="b",instance="1",code="SlowDown"}', values: 0+6x29}
      - {series: 'cairn_s3_requests_total{cluster="b",instance="1"}', values: 0+600x29}
      - {series: 'cairn_s3_errors_total{cluster="c",instance="1",code="SlowDown"}', values: 0+1x29}
      - {series: 'cairn_s3_requests_total{cluster="c",instance="1"}', values: 0+1x29}
    alert_rule_test:
      - {alertname: CairnS3Throttled, eval_time: 14m}
      - alertname: CairnS3Throttled
        eval_time: 18m
        exp_alerts:
          - exp_labels: {cluster: a, severity: warning}
            exp_annotations:
              summary: "More than 5 % of the S3 requests to cluster a get SlowDown."
              runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairns3throttled
      - {alertname: CairnS3Throttled, eval_time: 26m}

  - name: CairnS3Slow
    interval: 1m
    input_series:
      - {series: 'cairn_s3_request_seconds_bucket{cluster="a",instance="1",operation="HeadObject",le="0.5"}', values: 0+90x19 1810+100x9}
      - {series: 'cairn_s3_request_seconds_bucket{cluster="a",instance="1",operation="HeadObject",le="2"}', values: 0+100x29}
      - {series: 'cairn_s3_request_seconds_bucket{cluster="a",instance="1",operation="HeadObject",le="+Inf"}', values: 0+100x29}
      - {series: 'cairn_s3_request_seconds_bucket{cluster="b",instance="1",operation="HeadObject",le="0.5"}', values: 0+100x29}
      - {series: 'cairn_s3_request_seconds_bucket{cluster="b",instance="1",operation="HeadObject",le="2"}', values: 0+100x29}
      - {series: 'cairn_s3_request_seconds_bucket{cluster="b",instance="1",operation="HeadObject",le="+Inf"}', values: 0+100x29}
    alert_rule_test:
      - {alertname: CairnS3Slow, eval_time: 14m}
      - alertname: CairnS3Slow
        eval_time: 18m
        exp_alerts:
          - exp_labels: {cluster: a, severity: warning}
            exp_annotations:
              summary: "Small S3 requests to cluster a take more than a second at the 99th percentile."
              runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairns3slow
      - {alertname: CairnS3Slow, eval_time: 27m}

  - name: CairnVolumeErrors
    interval: 1m
    input_series:
      - {series: 'cairn_nbd_failed_requests_total{cluster="a",instance="1"}', values: 0+1x8 8x9}
      - {series: 'cairn_nbd_failed_requests_total{cluster="a",instance="2"}', values: 0+1x8 8x9}
      - {series: 'cairn_nbd_failed_requests_total{cluster="b",instance="1"}', values: 0 0 0 1x15}
    alert_rule_test:
      - {alertname: CairnVolumeErrors, eval_time: 5m}
      - alertname: CairnVolumeErrors
        eval_time: 9m
        exp_alerts:
          - exp_labels: {cluster: a, severity: critical}
            exp_annotations:
              summary: "Volumes of cluster a keep returning I/O errors."
              runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnvolumeerrors
      - {alertname: CairnVolumeErrors, eval_time: 15m}

  - name: CairnMountErrors
    interval: 1m
    input_series:
      - {series: 'cairn_files_failed_calls_total{cluster="a",instance="1",call="do"}', values: 0+60x14 840x9}
      - {series: 'cairn_files_failed_calls_total{cluster="a",instance="2",call="do"}', values: 0+60x14 840x9}
      - {series: 'cairn_files_call_seconds_count{cluster="a",instance="1",call="do"}', values: 0+600x24}
      - {series: 'cairn_files_call_seconds_count{cluster="a",instance="2",call="do"}', values: 0+600x24}
      - {series: 'cairn_files_failed_calls_total{cluster="b",instance="1",call="do"}', values: 0+6x24}
      - {series: 'cairn_files_call_seconds_count{cluster="b",instance="1",call="do"}', values: 0+600x24}
      - {series: 'cairn_files_failed_calls_total{cluster="c",instance="1",call="do"}', values: 0+1x24}
      - {series: 'cairn_files_call_seconds_count{cluster="c",instance="1",call="do"}', values: 0+1x24}
    alert_rule_test:
      - {alertname: CairnMountErrors, eval_time: 9m}
      - alertname: CairnMountErrors
        eval_time: 13m
        exp_alerts:
          - exp_labels: {cluster: a, severity: warning}
            exp_annotations:
              summary: "More than 5 % of the calls of mounts to cluster a fail."
              runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnmounterrors
      - {alertname: CairnMountErrors, eval_time: 21m}

  - name: CairnEventsDelayed
    interval: 1m
    input_series:
      - {series: 'cairn_s3_events_oldest_seconds{cluster="a",instance="1",bucket="b",target="t"}', values: 3500+60x9 stale}
    alert_rule_test:
      - {alertname: CairnEventsDelayed, eval_time: 6m}
      - alertname: CairnEventsDelayed
        eval_time: 8m
        exp_alerts:
          - exp_labels: {cluster: a, bucket: b, target: t, severity: warning}
            exp_annotations:
              summary: "Events of bucket b in cluster a have waited an hour for target t."
              runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairneventsdelayed
      - {alertname: CairnEventsDelayed, eval_time: 11m}

  - name: CairnReplicationDelayed
    interval: 1m
    input_series:
      - {series: 'cairn_s3_replication_latency_seconds{cluster="a",instance="1",bucket="b",destination="d"}', values: 3500+60x9 0x3}
      - {series: 'cairn_s3_replication_latency_seconds{cluster="a",instance="2",bucket="b",destination="d"}', values: 3500+60x9 0x3}
    alert_rule_test:
      - {alertname: CairnReplicationDelayed, eval_time: 6m}
      - alertname: CairnReplicationDelayed
        eval_time: 8m
        exp_alerts:
          - exp_labels: {cluster: a, bucket: b, destination: d, severity: warning}
            exp_annotations:
              summary: "The replication of bucket b in cluster a is more than an hour behind."
              runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnreplicationdelayed
      - {alertname: CairnReplicationDelayed, eval_time: 11m}

  - name: CairnCertificateExpired
    interval: 1m
    input_series:
      - {series: 'cairn_certificate_expiry_timestamp_seconds{cluster="a",instance="1",node="a1",certificate="s3"}', values: 86940x18 9000000x5}
      - {series: 'cairn_certificate_expiry_timestamp_seconds{cluster="a",instance="2",node="a1",certificate="s3"}', values: 86940x18 9000000x5}
    alert_rule_test:
      - {alertname: CairnCertificateExpired, eval_time: 13m}
      - alertname: CairnCertificateExpired
        eval_time: 16m
        exp_alerts:
          - exp_labels: {cluster: a, node: a1, certificate: s3, severity: critical}
            exp_annotations:
              summary: "The s3 certificate of a1 in cluster a has expired, or will within a day."
              runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairncertificateexpired
      - {alertname: CairnCertificateExpired, eval_time: 20m}

  - name: CairnClockSkew
    interval: 1m
    input_series:
      - {series: 'cairn_healthy{cluster="a",instance="1"}', values: 0x24}
      - {series: 'cairn_healthy{cluster="a",instance="2"}', values: 0x24}
      - {series: 'cairn_condition{cluster="a",instance="1",condition="clock-skew",severity="warning"}', values: 1x17 stale}
      - {series: 'cairn_condition{cluster="a",instance="2",condition="clock-skew",severity="warning"}', values: 1x17 stale}
    alert_rule_test:
      - {alertname: CairnClockSkew, eval_time: 14m}
      - alertname: CairnClockSkew
        eval_time: 16m
        exp_alerts:
          - exp_labels: {cluster: a, condition: clock-skew, severity: warning}
            exp_annotations:
              summary: "The clock of a node in cluster a is wrong."
              runbook_url: https://github.com/cairn-storage/cairn/blob/main/docs/operate/alerts.md#cairnclockskew
      - {alertname: CairnClockSkew, eval_time: 20m}

  # Three nodes are down for 8 minutes each, and backfill goes on for 85 minutes.
  - name: a rolling upgrade
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",instance="1",job="cairn"}', values: 1x4 0x7 1x86}
      - {series: 'cairn_healthy{cluster="a",instance="1"}', values: 0x4 stale _x7 0x86}
      - {series: 'cairn_node_up{cluster="a",instance="1",node="a1",zone="a"}', values: 1x4 stale _x7 1x86}
      - {series: 'cairn_node_up{cluster="a",instance="1",node="b1",zone="b"}', values: 1x4 stale _x7 1x21 0x7 1x56}
      - {series: 'cairn_node_up{cluster="a",instance="1",node="c1",zone="c"}', values: 1x4 stale _x7 1x51 0x7 1x26}
      - {series: 'cairn_condition{cluster="a",instance="1",condition="versions-differ",severity="warning"}', values: stale _x12 1x59 stale _x26}
      - {series: 'cairn_condition{cluster="a",instance="1",condition="debts",severity="warning"}', values: stale _x12 1x76 stale _x9}
      - {series: 'cairn_condition{cluster="a",instance="1",condition="zone-down",severity="warning"}', values: stale _x34 1x7 stale _x21 1x7 stale _x26}
      - {series: 'up{cluster="a",instance="2",job="cairn"}', values: 1x34 0x7 1x56}
      - {series: 'cairn_healthy{cluster="a",instance="2"}', values: 0x34 stale _x7 0x56}
      - {series: 'cairn_node_up{cluster="a",instance="2",node="a1",zone="a"}', values: 1x4 0x7 1x21 stale _x7 1x56}
      - {series: 'cairn_node_up{cluster="a",instance="2",node="b1",zone="b"}', values: 1x34 stale _x7 1x56}
      - {series: 'cairn_node_up{cluster="a",instance="2",node="c1",zone="c"}', values: 1x34 stale _x7 1x21 0x7 1x26}
      - {series: 'cairn_condition{cluster="a",instance="2",condition="versions-differ",severity="warning"}', values: stale _x12 1x21 stale _x7 1x29 stale _x26}
      - {series: 'cairn_condition{cluster="a",instance="2",condition="debts",severity="warning"}', values: stale _x4 1x29 stale _x7 1x46 stale _x9}
      - {series: 'cairn_condition{cluster="a",instance="2",condition="zone-down",severity="warning"}', values: stale _x4 1x7 stale _x51 1x7 stale _x26}
      - {series: 'up{cluster="a",instance="3",job="cairn"}', values: 1x64 0x7 1x26}
      - {series: 'cairn_healthy{cluster="a",instance="3"}', values: 0x64 stale _x7 0x26}
      - {series: 'cairn_node_up{cluster="a",instance="3",node="a1",zone="a"}', values: 1x4 0x7 1x51 stale _x7 1x26}
      - {series: 'cairn_node_up{cluster="a",instance="3",node="b1",zone="b"}', values: 1x34 0x7 1x21 stale _x7 1x26}
      - {series: 'cairn_node_up{cluster="a",instance="3",node="c1",zone="c"}', values: 1x64 stale _x7 1x26}
      - {series: 'cairn_condition{cluster="a",instance="3",condition="versions-differ",severity="warning"}', values: stale _x12 1x51 stale _x34}
      - {series: 'cairn_condition{cluster="a",instance="3",condition="debts",severity="warning"}', values: stale _x4 1x59 stale _x7 1x16 stale _x9}
      - {series: 'cairn_condition{cluster="a",instance="3",condition="zone-down",severity="warning"}', values: stale _x4 1x7 stale _x21 1x7 stale _x56}
    promql_expr_test:
      - expr: group by (alertname) (last_over_time(ALERTS{alertstate="firing"}[100m]))
        eval_time: 99m
        exp_samples: []

  # It reports that everything else is down, and is outvoted.
  - name: a node is cut off
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",instance="1",job="cairn"}', values: 1x30}
      - {series: 'up{cluster="a",instance="2",job="cairn"}', values: 1x30}
      - {series: 'up{cluster="a",instance="3",job="cairn"}', values: 1x30}
      - {series: 'cairn_healthy{cluster="a",instance="1"}', values: 0x30}
      - {series: 'cairn_healthy{cluster="a",instance="2"}', values: 0x30}
      - {series: 'cairn_healthy{cluster="a",instance="3"}', values: 0x30}
      - {series: 'cairn_node_up{cluster="a",instance="1",node="a1",zone="a"}', values: 1x30}
      - {series: 'cairn_node_up{cluster="a",instance="1",node="b1",zone="b"}', values: 1x30}
      - {series: 'cairn_node_up{cluster="a",instance="1",node="b2",zone="b"}', values: 0x30}
      - {series: 'cairn_group_quorum{cluster="a",instance="1",group="root"}', values: 1x30}
      - {series: 'cairn_node_up{cluster="a",instance="2",node="a1",zone="a"}', values: 1x30}
      - {series: 'cairn_node_up{cluster="a",instance="2",node="b1",zone="b"}', values: 1x30}
      - {series: 'cairn_node_up{cluster="a",instance="2",node="b2",zone="b"}', values: 0x30}
      - {series: 'cairn_group_quorum{cluster="a",instance="2",group="root"}', values: 1x30}
      - {series: 'cairn_node_up{cluster="a",instance="3",node="a1",zone="a"}', values: 0x30}
      - {series: 'cairn_node_up{cluster="a",instance="3",node="b1",zone="b"}', values: 0x30}
      - {series: 'cairn_node_up{cluster="a",instance="3",node="b2",zone="b"}', values: 1x30}
      - {series: 'cairn_group_quorum{cluster="a",instance="3",group="root"}', values: 0x30}
      - {series: 'cairn_condition{cluster="a",instance="3",condition="data-unreadable",severity="critical"}', values: 1x30}
    promql_expr_test:
      - expr: group by (alertname) (last_over_time(ALERTS{alertstate="firing"}[31m]))
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="CairnNodeDown"}', value: 1}

  # Its failed scrape is no second alert.
  - name: a node is down
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",instance="1",job="cairn"}', values: 1x30}
      - {series: 'up{cluster="a",instance="2",job="cairn"}', values: 0x30}
      - {series: 'cairn_node_up{cluster="a",instance="1",node="a1",zone="a"}', values: 1x30}
      - {series: 'cairn_node_up{cluster="a",instance="1",node="a2",zone="a"}', values: 0x30}
    promql_expr_test:
      - expr: group by (alertname) (last_over_time(ALERTS{alertstate="firing"}[31m]))
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="CairnNodeDown"}', value: 1}

  # The rules are loaded, but nothing scrapes Cairn.
  - name: no job
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",instance="1",job="other"}', values: 1x15}
    promql_expr_test:
      - expr: group by (alertname) (last_over_time(ALERTS{alertstate="firing"}[16m]))
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="CairnNotScraped"}', value: 1}

  # One cluster needs none.
  - name: no cluster label
    interval: 1m
    input_series:
      - {series: 'up{instance="1",job="cairn"}', values: 1x5}
      - {series: 'cairn_healthy{instance="1"}', values: 0x5}
      - {series: 'cairn_condition{instance="1",condition="data-lost",severity="critical"}', values: 1x5}
    promql_expr_test:
      - expr: group by (alertname) (last_over_time(ALERTS{alertstate="firing"}[6m]))
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="CairnDataLost"}', value: 1}
