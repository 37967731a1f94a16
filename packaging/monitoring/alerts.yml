# For Prometheus' rule_files. The job that scrapes the nodes must be named coterie.
# Each runbook is a section of the manual, relative to the repository or to /usr/share/coterie.
# What many nodes report alike is one alert for all targets whose labels differ only in `instance`.
groups:
  - name: coterie
    rules:
      # The members for which CoterieNodeDown fires: the targets that are down, but no more than the cluster lacks,
      # because a removed node may still be a target. Alerts leave out what these members explain.
      - record: coterie:members_down
        expr: >-
          sum without (instance) (1 - up{job="coterie"})
          < (max without (instance) (sum without (state) (coterie_members)) - sum without (instance) (up{job="coterie"}))
          or max without (instance) (sum without (state) (coterie_members)) - sum without (instance) (up{job="coterie"})
      - alert: CoterieNodeDown
        expr: up{job="coterie"} == 0 or coterie_ready == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is down or cannot serve default requests. /health/ready gives the reason."
          runbook: docs/failures.md#troubleshooting
      - alert: CoterieMemberUnreachable
        expr: >-
          count without (instance) (
            coterie_peers_unreachable > 0
            unless coterie_peers_unreachable <= ignoring (instance) group_left () coterie:members_down)
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} of the nodes cannot reach a member. 'coterie status' names it: restart it, or replace it."
          runbook: docs/failures.md#troubleshooting
      - alert: CoterieRegionUnreachable
        expr: count without (instance) (coterie_region_reachable_members == 0)
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} of the nodes can reach no member of the region {{ $labels.region }}. Restore the network, or see docs/regions.md."
          runbook: docs/regions.md#monitoring
      - alert: CoterieRegionLags
        expr: >-
          max without (instance) (coterie_region_lag_seconds > 600 and on (instance) coterie_region_oldest == 0)
          unless (min without (instance) (coterie_region_members - coterie_region_reachable_members) > 0
            and ignoring (region) coterie:members_down > 0)
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "The region {{ $labels.region }} has not confirmed some writes for 10 minutes. 'coterie status' gives the reason."
          runbook: docs/regions.md#monitoring
      - alert: CoterieChangeStuck
        expr: max without (instance) (coterie_change_waits_for) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "A ring change is blocked by an unreachable member. Restart the member, or cancel the change."
          runbook: docs/operating.md#change-the-members
      - alert: CoterieHintsOld
        expr: >-
          max without (instance) (coterie_hints_oldest_age_seconds) > 600
          unless (max without (instance, peer) (label_replace(coterie_peer_latency_seconds, "target", "$1", "peer", "(.*)")) == 0
            and ignoring (target) coterie:members_down > 0)
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "Hints for {{ $labels.target }} have been pending for 10 minutes. Check that the target is running and has disk space."
          runbook: docs/failures.md#troubleshooting
      - alert: CoterieStaleReads
        expr: >-
          rate(coterie_read_missed_write_age_seconds_count[5m])
          > ignoring (le) rate(coterie_read_missed_write_age_seconds_bucket{le=~"3(\\.0)?"}[5m])
          or rate(coterie_read_checks_silent_quorum_total[5m])
          > 0.01 * sum without (result) (rate(coterie_read_checks_total[5m]))
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} returns reads that miss writes older than 3 s, or cannot reach nodes that may be acknowledging writes. `coterie staleness` names the buckets, and `coterie status` the members."
          runbook: docs/consistency.md#how-stale-are-my-reads
      - alert: CoterieRequestsFail
        expr: sum without (method) (rate(coterie_http_requests_seconds_count{status="5xx"}[5m])) > 0
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} returns 5xx responses. The problem code gives the reason: no quorum, no lease, a full disk, or an internal error."
          runbook: docs/failures.md#troubleshooting
      - alert: CoterieOverloaded
        expr: rate(coterie_http_overloaded_total[5m]) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} rejects requests with 429. Add nodes, or raise the limit that the problem names."
          runbook: docs/failures.md#troubleshooting
      - alert: CoterieDiskFull
        expr: coterie_storage_full_shards > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} rejects writes. Enlarge its disk, or delete values."
          runbook: docs/failures.md#a-full-disk
      - alert: CoterieDiskSlow
        expr: coterie_health{state="disk-slow"} == 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "The disk of {{ $labels.instance }} is far slower than those of its peers. Check it, or replace the node."
          runbook: docs/failures.md#a-slow-hung-or-failed-disk
      - alert: CoterieDiskHung
        expr: coterie_health{state="disk-hung"} == 1
        labels: {severity: page}
        annotations:
          summary: "The disk of {{ $labels.instance }} does not respond. Check it, or replace the node."
          runbook: docs/failures.md#a-slow-hung-or-failed-disk
      - alert: CoterieDiskFailed
        expr: coterie_health{state="disk-failed"} == 1 unless ignoring (state) coterie_storage_stopped_shards > 0
        labels: {severity: page}
        annotations:
          summary: "Writes to the disk of {{ $labels.instance }} fail. Check it, or replace the node."
          runbook: docs/failures.md#a-slow-hung-or-failed-disk
      - alert: CoterieShardStopped
        expr: coterie_storage_stopped_shards > 0 unless coterie_storage_corrupt_shards > 0
        labels: {severity: page}
        annotations:
          summary: "The disk of {{ $labels.instance }} has failed. Check it and the log. The shard is reopened once the disk works."
          runbook: docs/failures.md#a-slow-hung-or-failed-disk
      - alert: CoterieShardCorrupt
        expr: coterie_storage_corrupt_shards > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has not salvaged a corrupt shard yet. 'coterie status' names the cause, and any space that it needs."
          runbook: docs/failures.md#a-damaged-disk
      - alert: CoterieShardSetAside
        expr: coterie_storage_set_aside_shards > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has salvaged a corrupt shard. Check its disk. Move its corrupt-shard-* directories elsewhere, or delete them if the cluster is safe and you miss no data."
          runbook: docs/failures.md#a-damaged-disk
      - alert: CoterieRowsUnrepaired
        expr: coterie_storage_unrepaired_rows > 0
        for: 15m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} cannot repair corrupt rows. Check that the other replicas are reachable."
          runbook: docs/failures.md#a-damaged-disk
      - alert: CoterieRecordsDamaged
        expr: increase(coterie_storage_damaged_records_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has read corrupt records. It repairs them; replace its disk."
          runbook: docs/failures.md#a-damaged-disk
      - alert: CoterieReplicasDiverged
        expr: increase(coterie_storage_diverged_updates_total[1h]) > 0 or increase(coterie_events_total{event="replicas-diverged"}[1h]) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} found two values for the same write. Keep the data directories, and report a bug."
          runbook: docs/failures.md#troubleshooting
      - alert: CoterieFolderRolledBack
        expr: coterie_events_total{event="folder-rolled-back"} > 0 and on (instance) process_uptime_seconds < 3600
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} started from an old copy of its data directory. No action is needed if you restored it on purpose."
          runbook: docs/node-backups.md#copies-of-a-data-directory
      - alert: CoterieUnverified
        expr: count without (instance) (coterie_unverified_partitions > 0)
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "Replicas may differ, according to {{ $value }} of the nodes. 'coterie status' names them. Check that the members can reach each other."
          runbook: docs/failures.md#troubleshooting
      - alert: CoterieReclaimOverdue
        expr: >-
          count without (instance) (
            coterie_reclaim_overdue_seconds > 6 * 3600
            unless (coterie_reclaim_overdue_seconds{kind=~"tombstones|folds|strong_tombstones"}
              and ignoring (instance, kind) coterie:members_down > 0))
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} of the nodes could not free space for six hours ({{ $labels.kind }}), so disk usage keeps growing."
          runbook: docs/operating.md#tombstones
      - alert: CoterieStrongKeysAtRisk
        expr: coterie_strong_lost_partitions + coterie_strong_unrepaired_keys > 0
        for: 15m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has strong keys with too few healthy replicas. See docs/failures.md."
          runbook: docs/failures.md#lost-replicas-of-strong-keys
      - alert: CoterieClockWrong
        expr: abs(coterie_clock_offset_seconds) > 5
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from cluster time. If most clocks are wrong, correct them within an hour, and restart no node."
          runbook: docs/expiry.md#when-clocks-step
      - alert: CoterieNoClusterTime
        # Also fires for NaN, which a node reports until it first receives the time.
        expr: coterie_clock_age_seconds unless coterie_clock_age_seconds < 60
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} receives no cluster time. Check that most members are reachable, and that their clocks agree."
          runbook: docs/expiry.md#when-clocks-step
      - alert: CoteriePeerRefused
        expr: increase(coterie_peer_refused_handshakes_total[10m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has rejected a peer. Its log has the details."
          runbook: docs/failures.md#troubleshooting
      - alert: CoterieWrongTokens
        expr: rate(coterie_http_wrong_tokens_total[5m]) > 0.1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} receives invalid access tokens. A client has a revoked token, or somebody is guessing."
          runbook: docs/failures.md#troubleshooting
      - alert: CoterieCertificateEnds
        expr: (coterie_certificate_expiry_timestamp_seconds > 0) - time() < 7 * 86400
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has a certificate that expires within a week. 'coterie status' says how to renew it."
          runbook: docs/failures.md#troubleshooting
      - alert: CoterieBackupOld
        # The range also finds targets that no longer exist, and those have no 'up'.
        expr: >-
          count without (instance) (
            time() - max_over_time(coterie_backup_last_timestamp_seconds[2d]) > 86400 and on (job, instance) up)
        for: 1d
        labels: {severity: ticket}
        annotations:
          summary: "The last backup of {{ $value }} of the nodes is two days old."
          runbook: docs/backup.md#monitoring
      - alert: CoterieFilesRunOut
        expr: process_files_open_files{job="coterie"} / process_files_max_files > 0.8
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is near its limit of open files. Raise it, or lower limits.connections."
          runbook: docs/failures.md#troubleshooting
