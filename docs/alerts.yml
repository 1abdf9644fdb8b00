# Alert rules for Prometheus 2.42 or later. operations/monitoring.md has the scrape job, and
# operations/recovery.md has the remedy for each alert.
#
# The job's name must begin with "aviary". Targets belong to one ensemble if they differ only in the
# labels `instance` and `pod`. With other labels of single nodes, an ensemble's alerts are repeated.
#
# A node's metrics vanish while it restarts. `keep_firing_for` bridges that gap.
groups:
  - name: aviary
    interval: 15s
    rules:
      # Any synchronized node proves that there is a leader. `up` remains when no node answers.
      # The last part is for nodes with labels of their own: another node of their ensemble has a leader.
      - alert: AviaryNoLeader
        expr: >-
          (max without (instance, pod) (up{job=~"aviary.*"}) == 0 or max without (instance, pod) (aviary_synchronized))
          unless max without (instance, pod) (aviary_synchronized) == 1
          unless max without (instance, pod, name) (
            last_over_time(aviary_ensemble_info[7d])
            and on (name) (aviary_ensemble_info and ignoring (name) aviary_synchronized == 1))
        for: 30s
        keep_firing_for: 2m
        labels: {severity: critical}
        annotations:
          summary: No node reports a leader, so writes fail. Run `sudo aviary status` on a member.

      # The average also catches a node that answers now and then.
      - alert: AviaryNodeDown
        expr: avg_over_time(up{job=~"aviary.*"}[2m]) <= 0.5
        for: 2m
        keep_firing_for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer, or has had no leader since its start. Run `aviary status`."

      - alert: AviaryFrequentRestarts
        expr: changes(process_start_time_seconds{job=~"aviary.*"}[15m]) > 5
        keep_firing_for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} restarts again and again. Read its log."

      - alert: AviaryNodeNotSynchronized
        expr: avg_over_time(aviary_synchronized[2m]) <= 0.5
        for: 4m
        keep_firing_for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not a part of the ensemble. Run `aviary status`."

      # The lag of a slow node drops each time that it finishes a sync.
      - alert: AviaryNodeBehind
        expr: max_over_time(aviary_lag_seconds[1m]) >= 3 and max_over_time(aviary_synchronized[1m]) == 1
        for: 2m
        keep_firing_for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is far behind, and serves old values. Run `aviary status`."

      - alert: AviaryCriticalAlarm
        expr: aviary_alarm{alarm=~"no-space|disk-failed|files-lost|digest-.*"} == 1
        keep_firing_for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has the alarm {{ $labels.alarm }}. Run `aviary status`."

      # A held node may be unable to check the token of Prometheus, so the others report it too.
      - alert: AviaryCriticalAlarm
        expr: max without (instance, pod, peer, alarm) (aviary_peer_held or aviary_alarm{alarm="held"}) == 1
        keep_firing_for: 2m
        labels: {severity: critical, alarm: held}
        annotations:
          summary: A member is held, because joining would discard data. Run `aviary status`.

      - alert: AviaryAlarm
        expr: aviary_alarm{alarm!~"held|no-space|disk-failed|files-lost|digest-.*"} == 1
        for: 5m
        keep_firing_for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has the alarm {{ $labels.alarm }}. Run `aviary status`."

      # The finding also counts fragmented memory, but it ends at 100 %.
      - alert: AviaryTreeNearlyFull
        expr: >-
          max without (instance, pod) (aviary_tree_used_bytes / aviary_tree_limit_bytes) >= 0.8
          or max without (instance, pod, kind) (aviary_findings{kind="tree-nearly-full"}) > 0
        for: 1m
        keep_firing_for: 2m
        labels: {severity: warning}
        annotations:
          summary: The tree uses 80 % of its limit or more. At 100 %, new data are refused. Run `aviary status`.

      # The time is 0 until the first backup, so a backup that never comes is old too.
      - alert: AviaryOldBackup
        expr: >-
          min without (instance, pod) (timestamp(aviary_backup_time_seconds) - aviary_backup_time_seconds)
          > 2 * min without (instance, pod) (aviary_backup_interval_seconds)
        for: 10m
        keep_firing_for: 2m
        labels: {severity: warning}
        annotations:
          summary: No running member has made a backup for twice backup.interval. Run `aviary status`.

      - alert: AviaryCriticalFinding
        expr: max without (instance, pod) (aviary_findings{kind=~"other-ensemble|certificate-expired"}) > 0
        keep_firing_for: 2m
        labels: {severity: critical}
        annotations:
          summary: "A member has the fault {{ $labels.kind }}. Run `aviary status`."

      - alert: AviaryFinding
        expr: >-
          max without (instance, pod)
          (aviary_findings{kind!~"other-ensemble|certificate-expire.|token-expire.|too-many-keys|tree-nearly-full"}) > 0
        for: 10m
        keep_firing_for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The set-up has the mistake {{ $labels.kind }}. Run `aviary status`."

      - alert: AviaryClientFinding
        expr: max without (instance, pod) (aviary_findings{kind=~"token-expire.|too-many-keys"}) > 0
        keep_firing_for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A client has the finding {{ $labels.kind }}. Run `aviary status` as an administrator."

      - alert: AviaryFrequentElections
        expr: max without (instance, pod) (changes(aviary_epoch[15m])) > 5
        keep_firing_for: 2m
        labels: {severity: warning}
        annotations:
          summary: The leader changes often. Read the logs of the former leaders.

      - alert: AviarySlowWrites
        expr: >-
          histogram_quantile(0.99, rate(aviary_write_stage_seconds_bucket{stage="committed"}[5m])) > 0.5
        for: 10m
        keep_firing_for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Some writes through {{ $labels.instance }} take more than half a second."

      - alert: AviaryManyConnections
        expr: aviary_http_connections / aviary_http_connections_limit > 0.8
        for: 5m
        keep_firing_for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} will soon refuse connections (http.connections.max)."

      - alert: AviaryCertificateExpires
        expr: aviary_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        keep_firing_for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.use }} certificate of {{ $labels.instance }} ends within 30 days."
