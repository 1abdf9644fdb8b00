# For `promtool test rules`. operations/test_on_call.py checks the rules with real nodes.
rule_files: [../../../docs/alerts.yml]
evaluation_interval: 15s
tests:
  # The only leader loses its role after five minutes, and is then held.
  - interval: 1m
    input_series:
      - {series: 'aviary_role{job="aviary",instance="a",role="leader"}', values: 1x4 0x9}
      - {series: 'aviary_synchronized{job="aviary",instance="a"}', values: 1x4 0x9}
      - {series: 'aviary_alarm{job="aviary",instance="a",alarm="held"}', values: 0x4 1x9}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS)
        eval_time: 4m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="AviaryNoLeader"}', value: 1}
          - {labels: '{alertname="AviaryNodeNotSynchronized"}', value: 1}
          - {labels: '{alertname="AviaryCriticalAlarm"}', value: 1}
  # All members report a finding, and it gives one alert.
  - interval: 1m
    input_series:
      - {series: 'aviary_findings{job="aviary",instance="a",kind="no-backups"}', values: 1x14}
      - {series: 'aviary_findings{job="aviary",instance="b",kind="no-backups"}', values: 1x14}
      - {series: 'aviary_findings{job="aviary",instance="a",kind="other-ensemble"}', values: 0x11 1x2}
      - {series: 'aviary_findings{job="aviary",instance="a",kind="token-expires"}', values: 1x14}
    promql_expr_test:
      - expr: count by (alertname, kind) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="AviaryFinding",kind="no-backups"}', value: 1}
          - {labels: '{alertname="AviaryClientFinding",kind="token-expires"}', value: 1}
          - {labels: '{alertname="AviaryCriticalFinding",kind="other-ensemble"}', value: 1}
  # Two ensembles in one job, and two in jobs of their own. Only those of production are down.
  - interval: 1m
    input_series:
      - {series: 'up{job="aviary",instance="a",ensemble="prod"}', values: 0x9}
      - {series: 'up{job="aviary",instance="b",ensemble="staging"}', values: 1x9}
      - {series: 'aviary_synchronized{job="aviary",instance="b",ensemble="staging"}', values: 1x9}
      - {series: 'up{job="aviary-prod",instance="c"}', values: 0x9}
      - {series: 'up{job="aviary-staging",instance="d"}', values: 1x9}
      - {series: 'aviary_synchronized{job="aviary-staging",instance="d"}', values: 1x9}
      - {series: 'up{job="web",instance="e"}', values: 0x9}
      - {series: 'up{job="aviary-hosts",instance="f"}', values: 1x9}
    promql_expr_test:
      - expr: count by (alertname, job, ensemble) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="AviaryNoLeader",job="aviary",ensemble="prod"}', value: 1}
          - {labels: '{alertname="AviaryNoLeader",job="aviary-prod"}', value: 1}
          - {labels: '{alertname="AviaryNodeDown",job="aviary",ensemble="prod"}', value: 1}
          - {labels: '{alertname="AviaryNodeDown",job="aviary-prod"}', value: 1}
  # Each node has a label of its own. One node of an ensemble is down, and all of another.
  - interval: 1m
    input_series:
      - {series: 'up{job="aviary",instance="a",host="a"}', values: 1x9}
      - {series: 'aviary_synchronized{job="aviary",instance="a",host="a"}', values: 1x9}
      - {series: 'aviary_ensemble_info{job="aviary",instance="a",host="a",name="1"}', values: 1x9}
      - {series: 'up{job="aviary",instance="b",host="b"}', values: 1 0x8}
      - {series: 'aviary_ensemble_info{job="aviary",instance="b",host="b",name="1"}', values: 1 stale}
      - {series: 'up{job="aviary",instance="c",host="c"}', values: 1 0x8}
      - {series: 'aviary_ensemble_info{job="aviary",instance="c",host="c",name="2"}', values: 1 stale}
    promql_expr_test:
      - expr: count by (host) (ALERTS{alertname="AviaryNoLeader"})
        eval_time: 8m
        exp_samples:
          - {labels: '{host="c"}', value: 1}
  # Any label keeps ensembles apart, and each fault gives one alert. The first backup never comes.
  - interval: 1m
    input_series:
      - {series: 'aviary_backup_time_seconds{job="aviary",instance="a",env="prod"}', values: 0x20}
      - {series: 'aviary_backup_interval_seconds{job="aviary",instance="a",env="prod"}', values: 60x20}
      - {series: 'aviary_tree_used_bytes{job="aviary",instance="a",env="prod"}', values: 80x20}
      - {series: 'aviary_tree_limit_bytes{job="aviary",instance="a",env="prod"}', values: 100x20}
      - {series: 'aviary_findings{job="aviary",instance="a",env="prod",kind="tree-nearly-full"}', values: 1x20}
      - {series: 'aviary_findings{job="aviary",instance="a",env="prod",kind="port-closed"}', values: 1x20}
      - {series: 'aviary_peer_held{job="aviary",instance="a",env="prod",peer="3"}', values: 1x20}
      - {series: 'aviary_epoch{job="aviary",instance="a",env="prod"}', values: 1+1x20}
      - {series: 'aviary_backup_time_seconds{job="aviary",instance="b",env="staging"}', values: 0+60x20}
      - {series: 'aviary_backup_interval_seconds{job="aviary",instance="b",env="staging"}', values: 3600x20}
      - {series: 'aviary_tree_used_bytes{job="aviary",instance="b",env="staging"}', values: 79x20}
      - {series: 'aviary_tree_limit_bytes{job="aviary",instance="b",env="staging"}', values: 100x20}
      - {series: 'aviary_findings{job="aviary",instance="b",env="staging",kind="tree-nearly-full"}', values: 0x20}
      - {series: 'aviary_findings{job="aviary",instance="b",env="staging",kind="port-closed"}', values: 0x20}
      - {series: 'aviary_peer_held{job="aviary",instance="b",env="staging",peer="3"}', values: 0x20}
      - {series: 'aviary_epoch{job="aviary",instance="b",env="staging"}', values: 1+0x20}
      - {series: 'aviary_alarm{job="aviary",instance="c",env="prod",alarm="held"}', values: 1x20}
    promql_expr_test:
      - expr: count by (alertname, env) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="AviaryOldBackup",env="prod"}', value: 1}
          - {labels: '{alertname="AviaryTreeNearlyFull",env="prod"}', value: 1}
          - {labels: '{alertname="AviaryFinding",env="prod"}', value: 1}
          - {labels: '{alertname="AviaryCriticalAlarm",env="prod"}', value: 1}
          - {labels: '{alertname="AviaryFrequentElections",env="prod"}', value: 1}
  # A single node is up once a minute, each time as a new process. No alert pauses in the last 3 minutes.
  - interval: 15s
    input_series:
      - {series: 'up{job="aviary",instance="a"}', values: 1 0 0 0 1 0 0 0 1 0 0 0 1 0 0 0 1 0 0 0 1 0 0 0 1 0 0 0 1 0 0 0 1 0 0 0 1 0 0 0}
      - {series: 'aviary_synchronized{job="aviary",instance="a"}', values: 1 stale _ _ 1 stale _ _ 1 stale _ _ 1 stale _ _ 1 stale _ _ 1 stale _ _ 1 stale _ _ 1 stale _ _ 1 stale _ _ 1 stale _ _}
      - {series: 'process_start_time_seconds{job="aviary",instance="a"}', values: 0 stale _ _ 1 stale _ _ 2 stale _ _ 3 stale _ _ 4 stale _ _ 5 stale _ _ 6 stale _ _ 7 stale _ _ 8 stale _ _ 9 stale _ _}
    promql_expr_test:
      - expr: sum by (alertname) (count_over_time(ALERTS{alertstate="firing"}[179s]))
        eval_time: 9m30s
        exp_samples:
          - {labels: '{alertname="AviaryNoLeader"}', value: 12}
          - {labels: '{alertname="AviaryNodeDown"}', value: 12}
          - {labels: '{alertname="AviaryFrequentRestarts"}', value: 12}
  # Pods restart in turn, for a minute each. One scrape meets an election, and b catches up from far behind.
  - interval: 15s
    input_series:
      - {series: 'up{job="aviary",instance="a",pod="a"}', values: 1x7 0x3 1x40}
      - {series: 'aviary_synchronized{job="aviary",instance="a",pod="a"}', values: 1x7 stale _x3 1x40}
      - {series: 'up{job="aviary",instance="b",pod="b"}', values: 1x15 0x3 1x32}
      - {series: 'aviary_synchronized{job="aviary",instance="b",pod="b"}', values: 1x7 0 1x6 stale _x3 0x7 1x24}
      - {series: 'aviary_lag_seconds{job="aviary",instance="b",pod="b"}', values: 0x15 stale _x3 5+15x7 0x24}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[12m])
        eval_time: 12m
        exp_samples: []
  # A node's lag swings, and it has an alarm. Its restart after 6 minutes interrupts neither alert.
  - interval: 15s
    input_series:
      - {series: 'aviary_synchronized{job="aviary",instance="a"}', values: 1x23 stale _ 1x14}
      - {series: 'aviary_lag_seconds{job="aviary",instance="a"}', values: 8 0 2 8 0 2 8 0 2 8 0 2 8 0 2 8 0 2 8 0 2 8 0 2 stale _ 0 8 2 0 8 2 0 8 2 0 8 2 0 8 2}
      - {series: 'aviary_alarm{job="aviary",instance="a",alarm="slow-disk"}', values: 1x23 stale _ 1x14}
    promql_expr_test:
      - expr: sum by (alertname) (count_over_time(ALERTS{alertstate="firing"}[299s]))
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="AviaryNodeBehind"}', value: 20}
          - {labels: '{alertname="AviaryAlarm"}', value: 20}
  # Only one member makes its backups. It exports no interval, and no finding for its tree.
  - interval: 1m
    input_series:
      - {series: 'aviary_backup_time_seconds{job="aviary",instance="old"}', values: 0+60x20}
      - {series: 'aviary_tree_used_bytes{job="aviary",instance="old"}', values: 90x20}
      - {series: 'aviary_tree_limit_bytes{job="aviary",instance="old"}', values: 100x20}
      - {series: 'aviary_backup_time_seconds{job="aviary",instance="new"}', values: 0x20}
      - {series: 'aviary_backup_interval_seconds{job="aviary",instance="new"}', values: 60x20}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="AviaryTreeNearlyFull"}', value: 1}
