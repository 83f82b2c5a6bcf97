# Run with: promtool test rules alerts_test.yaml
#
# Samples are one minute apart. Each check lists every firing alert, so an extra one fails it.
rule_files: [alerts.yaml]
evaluation_interval: 30s
tests:
  - name: healthy
    interval: 1m
    input_series:
      - {series: 'up{job="eu", instance="n1"}', values: 1x40}
      - {series: 'up{job="eu", instance="n2"}', values: 1x40}
      - {series: 'up{job="us", instance="u1"}', values: 1x40}
      - {series: 'up{job="mysql", instance="db1"}', values: 0x40}
      - {series: 'up{job="mysql", instance="db2"}', values: 1x40}
      - {series: 'process_start_time_seconds{job="eu", instance="n1"}', values: -9000x40}
      - {series: 'cdcd_node_ready{job="eu", instance="n1"}', values: 1x40}
      - {series: 'cdcd_raft_leader{job="eu", instance="n1"}', values: 1x40}
      - {series: 'cdcd_raft_leader{job="eu", instance="n2"}', values: 0x40}
      - {series: 'cdcd_raft_leader{job="us", instance="u1"}', values: 1x40}
      - {series: 'cdcd_raft_term{job="eu", instance="n1"}', values: 7x20 8x19}
      - {series: 'cdcd_raft_term{job="us", instance="u1"}', values: 90x40}
      - {series: 'cdcd_raft_applied_index{job="eu", instance="n1"}', values: 100+60x40}
      - {series: 'cdcd_raft_applied_index{job="eu", instance="n2"}', values: 90+60x40}
      - {series: 'cdcd_raft_applied_index{job="us", instance="u1"}', values: 90000+60x40}
      - {series: 'cdcd_raft_mirror_failures_total{job="eu", instance="n1"}', values: 20x20 22x19}
      - {series: 'cdcd_certificate_valid_until_seconds{job="eu", instance="n1"}', values: 1300000x40}
      - {series: 'cdcd_connector_state{job="eu", instance="n1", connector="shop", state="running"}', values: 1x40}
      - {series: 'cdcd_connector_state{job="eu", instance="n1", connector="shop", state="starting"}', values: 0x40}
      - {series: 'cdcd_connector_state{job="eu", instance="n1", connector="shop", state="failed"}', values: 0x40}
      - {series: 'cdcd_connector_state{job="eu", instance="n1", connector="shop", state="paused"}', values: 0x40}
      - {series: 'cdcd_connector_state{job="eu", instance="n1", connector="shop", state="unknown"}', values: 0x40}
      - {series: 'cdcd_connector_ready{job="eu", instance="n1", connector="shop"}', values: 1x40}
      - {series: 'cdcd_activity_stalled_seconds{job="eu", instance="n1", connector="shop", activity="server-check"}', values: 0x40}
      - {series: 'cdcd_commit_lag_seconds{job="eu", instance="n1", connector="shop"}', values: 2x40}
      - {series: 'cdcd_lag_seconds{job="eu", instance="n1", connector="shop"}', values: 1x40}
      - {series: 'cdcd_row_events_total{job="eu", instance="n1", connector="shop"}', values: 0+100x40}
      - {series: 'cdcd_errors_total{job="eu", instance="n1", connector="shop", class="source"}', values: 9x20 10x19}
      - {series: 'cdcd_errors_total{job="eu", instance="n1", connector="shop", class="schema"}', values: 0+5x40}
      - {series: 'cdcd_row_events_left_out_total{job="eu", instance="n1", connector="shop"}', values: 3x40}
      - {series: 'cdcd_dead_letters_total{job="eu", instance="n1", connector="shop"}', values: 0x40}
      - {series: 'cdcd_unlogged_changes_total{job="eu", instance="n1", connector="shop"}', values: 0x40}
      - {series: 'cdcd_repairs_needed{job="eu", instance="n1", connector="shop", reason="values"}', values: 0x40}
      - {series: 'cdcd_auto_repair_active{job="eu", instance="n1", connector="shop"}', values: 0x40}
      - {series: 'cdcd_mark_age_seconds{job="eu", instance="n1", connector="shop"}', values: 0x40}
      - {series: 'cdcd_verifications_total{job="eu", instance="n1", connector="shop", outcome="equal"}', values: 0x40}
      - {series: 'cdcd_repairs_waiting{job="eu", instance="n1", connector="shop"}', values: 0x40}
      - {series: 'cdcd_verification_overdue_seconds{job="eu", instance="n1", connector="shop"}', values: 3000x40}
      - {series: 'cdcd_verification_interval_seconds{job="eu", instance="n1", connector="shop"}', values: 3600x40}
      - {series: 'cdcd_hidden_by_origin{job="eu", instance="n1", connector="shop"}', values: 0x40}
      - {series: 'cdcd_cascading_foreign_keys{job="eu", instance="n1", connector="shop"}', values: 0x40}
      - {series: 'cdcd_binlog_time_until_purge_seconds{job="eu", instance="n1", connector="shop"}', values: 50000x40}
      - {series: 'cdcd_binlog_retention_seconds{job="eu", instance="n1", connector="shop"}', values: 86400x40}
      - {series: 'cdcd_binlog_time_until_purge_seconds{job="eu", instance="n1", connector="unlimited"}', values: Inf Inf Inf}
      - {series: 'cdcd_binlog_retention_seconds{job="eu", instance="n1", connector="unlimited"}', values: 0x40}
      - {series: 'cdcd_source_check_success{job="eu", instance="n1", connector="shop"}', values: 1x40}
      - {series: 'cdcd_replica_running{job="eu", instance="n1", connector="shop"}', values: 1x40}
      - {series: 'cdcd_replica_lag_seconds{job="eu", instance="n1", connector="shop"}', values: 3610x40}
      - {series: 'cdcd_replica_configured_delay_seconds{job="eu", instance="n1", connector="shop"}', values: 3600x40}
      - {series: 'cdcd_replica_filtered_tables{job="eu", instance="n1", connector="shop"}', values: 0x40}
      - {series: 'cdcd_group_member_healthy{job="eu", instance="n1", connector="shop"}', values: 1x40}
      - {series: 'cdcd_failover_candidates{job="eu", instance="n1", connector="shop"}', values: 1x40}
      - {series: 'cdcd_archive_state{job="eu", instance="n1", connector="shop", state="archiving"}', values: 1x40}
      - {series: 'cdcd_archive_state{job="eu", instance="n1", connector="shop", state="failed"}', values: 0x40}
      - {series: 'cdcd_archive_lag_seconds{job="eu", instance="n1", connector="shop"}', values: 5x40}
      - {series: 'cdcd_archive_gaps{job="eu", instance="n1", connector="shop"}', values: 1x40}
      - {series: 'cdcd_archive_position_lost{job="eu", instance="n1", connector="shop"}', values: 0x40}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS[1h])', eval_time: 40m, exp_samples: []}

  - name: a failure alerts once, and only in its cluster
    interval: 1m
    input_series:
      - {series: 'cdcd_connector_state{job="eu", instance="n1", connector="shop", state="failed"}', values: 0 1x5 0}
      - {series: 'cdcd_connector_state{job="eu", instance="n2", connector="shop", state="failed"}', values: 0 1x5 0}
      - {series: 'cdcd_connector_state{job="eu", instance="n3", connector="shop", state="failed"}', values: 0 1x5 0}
      - {series: 'cdcd_connector_ready{job="eu", instance="n1", connector="shop"}', values: 1 0x5 1}
      - {series: 'cdcd_connector_state{job="us", instance="u1", connector="shop", state="failed"}', values: 0x7}
    promql_expr_test:
      - {expr: &firing 'ALERTS{alertstate="firing"}', eval_time: 1m, exp_samples: []}
      - expr: *firing
        eval_time: 90s
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdConnectorFailed", job="eu", connector="shop", severity="critical", alertstate="firing"}', value: 1}
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdConnectorFailed", job="eu", connector="shop", severity="critical", alertstate="firing"}', value: 1}
      - {expr: *firing, eval_time: 7m, exp_samples: []}
    alert_rule_test:
      - alertname: CdcdConnectorFailed
        eval_time: 2m
        exp_alerts:
          - exp_labels: {job: eu, connector: shop, severity: critical}
            exp_annotations:
              summary: Connector shop has failed.
              runbook_url: http://localhost:8083/ui/runbook#cdcdconnectorfailed

  - name: stalled connectors alert, even while they move
    interval: 1m
    input_series:
      - {series: 'cdcd_connector_state{job="eu", instance="n1", connector="shop", state="running"}', values: 1x3}
      - {series: 'cdcd_connector_ready{job="eu", instance="n1", connector="shop"}', values: 0 stale}
      - {series: 'cdcd_connector_ready{job="eu", instance="n2", connector="shop"}', values: _ 0 0 1}
      - {series: 'cdcd_connector_ready{job="us", instance="u1", connector="shop"}', values: 1x3}
      - {series: 'cdcd_connector_state{job="eu", instance="n1", connector="retrying", state="starting"}', values: 1x2 0}
      - {series: 'cdcd_connector_state{job="eu", instance="n1", connector="waiting", state="unassigned"}', values: 1x2 0}
    promql_expr_test:
      - {expr: *firing, eval_time: 90s, exp_samples: []}
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdConnectorStalled", job="eu", connector="shop", severity="critical", alertstate="firing"}', value: 1}
          - {labels: 'ALERTS{alertname="CdcdConnectorStalled", job="eu", connector="retrying", severity="critical", alertstate="firing"}', value: 1}
          - {labels: 'ALERTS{alertname="CdcdConnectorStalled", job="eu", connector="waiting", severity="critical", alertstate="firing"}', value: 1}
      - {expr: *firing, eval_time: 3m, exp_samples: []}

  - name: a pause alerts after 30 minutes, and ends although an isolated node still reports it
    interval: 1m
    input_series:
      - {series: 'cdcd_connector_state{job="eu", instance="n1", connector="shop", state="paused"}', values: 1x30 0}
      - {series: 'cdcd_connector_state{job="eu", instance="n1", connector="shop", state="running"}', values: 0x30 1}
      - {series: 'cdcd_connector_state{job="eu", instance="n2", connector="shop", state="paused"}', values: 1x31}
      - {series: 'cdcd_connector_state{job="eu", instance="n1", connector="old", state="stopped"}', values: 1x30 stale}
    promql_expr_test:
      - {expr: *firing, eval_time: 29m, exp_samples: []}
      - expr: *firing
        eval_time: 30m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdConnectorPaused", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}
          - {labels: 'ALERTS{alertname="CdcdConnectorPaused", job="eu", connector="old", severity="warning", alertstate="firing"}', value: 1}
      - {expr: *firing, eval_time: 31m, exp_samples: []}

  - name: the lag of a previous owner is ignored
    interval: 1m
    input_series:
      - {series: 'cdcd_commit_lag_seconds{job="eu", instance="n1", connector="shop", team="sales"}', values: 90x12 0x7}
      - {series: 'cdcd_lag_seconds{job="eu", instance="n1", connector="shop", team="sales"}', values: 90x20}
      - {series: 'cdcd_row_events_total{job="eu", instance="n1", connector="shop", team="sales"}', values: 0+10x12 120x7}
      - {series: 'cdcd_lag_seconds{job="eu", instance="n2", connector="shop", team="sales"}', values: _x13 1x7}
      - {series: 'cdcd_row_events_total{job="eu", instance="n2", connector="shop", team="sales"}', values: _x13 0+10x7}
    promql_expr_test:
      - {expr: *firing, eval_time: 30s, exp_samples: []}
      - expr: *firing
        eval_time: 1m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdCommitLagHigh", job="eu", connector="shop", severity="critical", alertstate="firing"}', value: 1}
      - expr: *firing
        eval_time: 12m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdCommitLagHigh", job="eu", connector="shop", severity="critical", alertstate="firing"}', value: 1}
          - {labels: 'ALERTS{alertname="CdcdReadLagHigh", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}
      - {expr: *firing, eval_time: 20m, exp_samples: []}

  - name: counters first appear above 0, and increase later
    interval: 1m
    input_series:
      - {series: 'up{job="eu", instance="n1"}', values: 1x30}
      - {series: 'cdcd_errors_total{job="eu", instance="n1", connector="shop", class="sink", team="sales"}', values: _x15 4x14 8}
      - {series: 'cdcd_row_events_left_out_total{job="eu", instance="n1", connector="shop", team="sales"}', values: _x15 1x14 2}
      - {series: 'cdcd_dead_letters_total{job="eu", instance="n1", connector="shop", team="sales"}', values: _x15 1x14 2}
      - {series: 'cdcd_unlogged_changes_total{job="eu", instance="n1", connector="shop", team="sales"}', values: _x15 1x14 2}
    promql_expr_test:
      - {expr: *firing, eval_time: 14m, exp_samples: []}
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdConnectorRestarting", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}
          - {labels: 'ALERTS{alertname="CdcdRowEventsSkipped", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}
          - {labels: 'ALERTS{alertname="CdcdDeadLetters", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}
          - {labels: 'ALERTS{alertname="CdcdUnloggedChange", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}
      - {expr: *firing, eval_time: 26m, exp_samples: []}
      - expr: *firing
        eval_time: 30m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdConnectorRestarting", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}
          - {labels: 'ALERTS{alertname="CdcdRowEventsSkipped", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}
          - {labels: 'ALERTS{alertname="CdcdDeadLetters", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}
          - {labels: 'ALERTS{alertname="CdcdUnloggedChange", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}

  - name: counters reach their old values after a restart
    interval: 1m
    input_series:
      - {series: 'up{job="eu", instance="n1"}', values: 1x26}
      - {series: 'process_start_time_seconds{job="eu", instance="n1"}', values: -9000x14 890x11}
      - {series: 'cdcd_errors_total{job="eu", instance="n1", connector="shop", class="sink", team="sales"}', values: 4x26}
      - {series: 'cdcd_row_events_left_out_total{job="eu", instance="n1", connector="shop", team="sales"}', values: 1x26}
      - {series: 'cdcd_dead_letters_total{job="eu", instance="n1", connector="shop", team="sales"}', values: 1x26}
      - {series: 'cdcd_unlogged_changes_total{job="eu", instance="n1", connector="shop", team="sales"}', values: 1x26}
    promql_expr_test:
      - {expr: *firing, eval_time: 14m, exp_samples: []}
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdConnectorRestarting", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}
          - {labels: 'ALERTS{alertname="CdcdRowEventsSkipped", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}
          - {labels: 'ALERTS{alertname="CdcdDeadLetters", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}
          - {labels: 'ALERTS{alertname="CdcdUnloggedChange", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}
      - {expr: *firing, eval_time: 26m, exp_samples: []}

  - name: a failed scrape does not make old counts new
    interval: 1m
    input_series:
      - {series: 'up{job="eu", instance="n1"}', values: 1 0 1x10}
      - {series: 'cdcd_errors_total{job="eu", instance="n1", connector="shop", class="sink", team="sales"}', values: 4 stale 4x10}
      - {series: 'cdcd_row_events_left_out_total{job="eu", instance="n1", connector="shop", team="sales"}', values: 1 stale 1x10}
      - {series: 'cdcd_dead_letters_total{job="eu", instance="n1", connector="shop", team="sales"}', values: 1 stale 1x10}
      - {series: 'cdcd_unlogged_changes_total{job="eu", instance="n1", connector="shop", team="sales"}', values: 1 stale 1x10}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m, exp_samples: []}
      - {expr: *firing, eval_time: 11m, exp_samples: []}

  - name: marks alert once until all are cleared
    interval: 1m
    input_series:
      - {series: 'cdcd_repairs_needed{job="eu", instance="n1", connector="shop", reason="values"}', values: 2x6 0}
      - {series: 'cdcd_repairs_needed{job="eu", instance="n2", connector="shop", reason="values"}', values: 2x6 0}
      - {series: 'cdcd_repairs_needed{job="eu", instance="n2", connector="shop", reason="skipped"}', values: 1x5 0 0}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m, exp_samples: []}
      - expr: *firing
        eval_time: 5m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdRepairNeeded", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}
      - {expr: *firing, eval_time: 7m, exp_samples: []}

  - name: automatic repair keeps up with cascades, and then waits
    interval: 1m
    input_series:
      - {series: 'cdcd_repairs_needed{job="eu", instance="n1", connector="shop", reason="cascade"}', values: 1x30}
      - {series: 'cdcd_auto_repair_active{job="eu", instance="n1", connector="shop"}', values: 1x19 0x10}
      - {series: 'cdcd_repairs_waiting{job="eu", instance="n1", connector="shop"}', values: 0x19 1x10}
      - {series: 'cdcd_repairs_waiting{job="eu", instance="n2", connector="shop"}', values: 0x19 1x10}
    promql_expr_test:
      - {expr: *firing, eval_time: 19m, exp_samples: []}
      - expr: *firing
        eval_time: 21m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdRepairWaiting", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}
      - expr: *firing
        eval_time: 25m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdRepairNeeded", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}
          - {labels: 'ALERTS{alertname="CdcdRepairWaiting", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}

  - name: a mark is three hours old while its repair runs
    interval: 1m
    input_series:
      - {series: 'cdcd_repairs_needed{job="eu", instance="n1", connector="shop", reason="values"}', values: 1x200}
      - {series: 'cdcd_auto_repair_active{job="eu", instance="n1", connector="shop"}', values: 1x200}
      - {series: 'cdcd_mark_age_seconds{job="eu", instance="n1", connector="shop"}', values: 0+60x200}
      - {series: 'cdcd_repairs_needed{job="eu", instance="n1", connector="crm", reason="cascade"}', values: 1x200}
      - {series: 'cdcd_auto_repair_active{job="eu", instance="n1", connector="crm"}', values: 1x200}
      - {series: 'cdcd_mark_age_seconds{job="eu", instance="n1", connector="crm"}', values: 1x200}
    promql_expr_test:
      - {expr: *firing, eval_time: 184m, exp_samples: []}
      - expr: *firing
        eval_time: 185m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdRepairNeeded", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}

  - name: the runs for a recurring cause repair nothing
    interval: 1m
    input_series:
      - {series: 'cdcd_repairs_needed{job="eu", instance="n1", connector="shop", reason="cascade"}', values: 1x30}
      - {series: 'cdcd_auto_repair_active{job="eu", instance="n1", connector="shop"}', values: 1x30}
      - {series: 'cdcd_verifications_total{job="eu", instance="n1", connector="shop", outcome="different"}', values: 0+1x30}
      - {series: 'cdcd_verifications_total{job="eu", instance="n1", connector="shop", outcome="repaired"}', values: 0x30}
      - {series: 'cdcd_repairs_needed{job="eu", instance="n1", connector="crm", reason="cascade"}', values: 1x30}
      - {series: 'cdcd_auto_repair_active{job="eu", instance="n1", connector="crm"}', values: 1x30}
      - {series: 'cdcd_verifications_total{job="eu", instance="n1", connector="crm", outcome="different"}', values: 0+1x30}
      - {series: 'cdcd_verifications_total{job="eu", instance="n1", connector="crm", outcome="repaired"}', values: 0+1x30}
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdRepairNeeded", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}

  - name: a verification is late by its interval and ten minutes
    interval: 1m
    input_series:
      - {series: 'cdcd_verification_overdue_seconds{job="eu", instance="n1", connector="shop"}', values: 0+60x30}
      - {series: 'cdcd_verification_interval_seconds{job="eu", instance="n1", connector="shop"}', values: 60x30}
      - {series: 'cdcd_verification_overdue_seconds{job="eu", instance="n1", connector="crm"}', values: 0+60x30}
      - {series: 'cdcd_verification_interval_seconds{job="eu", instance="n1", connector="crm"}', values: 1200x30}
    promql_expr_test:
      - {expr: *firing, eval_time: 10m, exp_samples: []}
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdVerificationOverdue", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}
      - expr: *firing
        eval_time: 22m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdVerificationOverdue", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}
          - {labels: 'ALERTS{alertname="CdcdVerificationOverdue", job="eu", connector="crm", severity="warning", alertstate="firing"}', value: 1}

  - name: an activity stalls
    interval: 1m
    input_series:
      - {series: 'cdcd_activity_stalled_seconds{job="eu", instance="n1", connector="shop", activity="snapshot"}', values: _ 60 120 stale}
      - {series: 'cdcd_connector_ready{job="eu", instance="n1", connector="shop"}', values: 1x3}
      - {series: 'cdcd_activity_stalled_seconds{job="eu", instance="n1", connector="down", activity="archiver"}', values: _ 60 stale}
      - {series: 'cdcd_connector_ready{job="eu", instance="n1", connector="down"}', values: 1 0 1 1}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdActivityStalled", job="eu", connector="shop", activity="snapshot", severity="warning", alertstate="firing"}', value: 1}
      - {expr: *firing, eval_time: 3m, exp_samples: []}

  - name: a purge approaches
    interval: 1m
    input_series:
      - {series: 'cdcd_binlog_time_until_purge_seconds{job="eu", instance="n1", connector="shop"}', values: 3720-60x3}
      - {series: 'cdcd_binlog_retention_seconds{job="eu", instance="n1", connector="shop"}', values: 7200x3}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m, exp_samples: []}
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdBinlogPurgeNear", job="eu", connector="shop", severity="critical", alertstate="firing"}', value: 1}
    external_labels: {cdcd_url: 'https://cdc.example'}
    alert_rule_test:
      - alertname: CdcdBinlogPurgeNear
        eval_time: 3m
        exp_alerts:
          - exp_labels: {job: eu, connector: shop, severity: critical}
            exp_annotations:
              summary: Connector shop may lose unread binlog in 59m 0s.
              runbook_url: https://cdc.example/ui/runbook#cdcdbinlogpurgenear

  - name: the server omits changes
    interval: 1m
    input_series:
      - {series: 'cdcd_cascading_foreign_keys{job="eu", instance="n1", connector="shop", team="sales"}', values: 0 2}
      - {series: 'cdcd_replica_filtered_tables{job="eu", instance="n1", connector="shop"}', values: 0 1}
    promql_expr_test:
      - {expr: *firing, eval_time: 0m, exp_samples: []}
      - expr: *firing
        eval_time: 1m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdCascadingForeignKeys", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}
          - {labels: 'ALERTS{alertname="CdcdReplicaFiltersTables", job="eu", connector="shop", severity="critical", alertstate="firing"}', value: 1}

  - name: a rule follows a column until an edit
    interval: 1m
    input_series:
      - {series: 'cdcd_hidden_by_origin{job="eu", instance="n1", connector="shop"}', values: 0 2 0}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdColumnHiddenByOrigin", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}
      - {expr: *firing, eval_time: 2m, exp_samples: []}

  - name: a replica stops and lags
    interval: 1m
    input_series:
      - {series: 'cdcd_replica_running{job="eu", instance="n1", connector="shop", thread="io"}', values: 0 0 1}
      - {series: 'cdcd_replica_running{job="eu", instance="n1", connector="shop", thread="sql"}', values: 0 0 1}
      - {series: 'cdcd_replica_lag_seconds{job="eu", instance="n1", connector="shop", channel="b"}', values: 100x5}
      - {series: 'cdcd_replica_configured_delay_seconds{job="eu", instance="n1", connector="shop", channel="b"}', values: 30x5}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdReplicaStopped", job="eu", connector="shop", severity="critical", alertstate="firing"}', value: 1}
      - {expr: *firing, eval_time: 4m, exp_samples: []}
      - expr: *firing
        eval_time: 5m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdReplicaLagHigh", job="eu", connector="shop", channel="b", severity="warning", alertstate="firing"}', value: 1}

  - name: a member leaves its group, and no other server can take over
    interval: 1m
    input_series:
      - {series: 'cdcd_group_member_healthy{job="eu", instance="n1", connector="shop"}', values: 0 0 1}
      - {series: 'cdcd_failover_candidates{job="eu", instance="n1", connector="shop"}', values: 0x5}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdGroupMemberUnhealthy", job="eu", connector="shop", severity="critical", alertstate="firing"}', value: 1}
      - {expr: *firing, eval_time: 4m, exp_samples: []}
      - expr: *firing
        eval_time: 5m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdNoFailoverCandidate", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}

  - name: one check fails
    interval: 1m
    input_series:
      - {series: 'cdcd_source_check_success{job="eu", instance="n1", connector="shop", check="replication"}', values: 0x10}
      - {series: 'cdcd_source_check_success{job="eu", instance="n1", connector="shop", check="retention"}', values: 1x10}
    promql_expr_test:
      - {expr: *firing, eval_time: 9m, exp_samples: []}
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdSourceCheckFailing", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}

  - name: the archiver stalls
    interval: 1m
    input_series:
      - {series: 'cdcd_archive_state{job="eu", instance="n1", connector="shop", state="archiving"}', values: 0x5}
      - {series: 'cdcd_archive_state{job="eu", instance="n1", connector="shop", state="full"}', values: 1x5}
      - {series: 'cdcd_archive_lag_seconds{job="eu", instance="n1", connector="shop"}', values: 400x5}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m, exp_samples: []}
      - expr: *firing
        eval_time: 5m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdNotArchiving", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}
          - {labels: 'ALERTS{alertname="CdcdArchiveLagHigh", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}

  - name: the next owner finds a gap
    interval: 1m
    input_series:
      - {series: 'cdcd_archive_gaps{job="eu", instance="n1", connector="shop"}', values: 0 stale}
      - {series: 'cdcd_archive_gaps{job="eu", instance="n2", connector="shop"}', values: _ 1x60}
      - {series: 'cdcd_archive_position_lost{job="eu", instance="n2", connector="shop"}', values: _ 1 0}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdArchiveGap", job="eu", connector="shop", severity="warning", alertstate="firing"}', value: 1}
          - {labels: 'ALERTS{alertname="CdcdArchivePositionLost", job="eu", connector="shop", severity="critical", alertstate="firing"}', value: 1}
      - {expr: *firing, eval_time: 61m, exp_samples: []}

  - name: one node is down, then all, then the targets disappear
    interval: 1m
    input_series:
      - {series: 'up{job="eu", instance="n1"}', values: 1x4 0x4 stale}
      - {series: 'up{job="eu", instance="n2"}', values: 1x4 0x4 stale}
      - {series: 'up{job="eu", instance="n3"}', values: 0x9 stale}
      - {series: 'cdcd_raft_term{job="eu", instance="n1"}', values: 2x4 stale}
      - {series: 'up{job="us", instance="u1"}', values: 1x30}
      - {series: 'cdcd_raft_term{job="us", instance="u1"}', values: 2x30}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m, exp_samples: []}
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdNodeDown", job="eu", instance="n3", severity="warning", alertstate="firing"}', value: 1}
      - expr: *firing
        eval_time: 8m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdClusterDown", job="eu", severity="critical", alertstate="firing"}', value: 1}
      - expr: *firing
        eval_time: 30m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdClusterDown", job="eu", severity="critical", alertstate="firing"}', value: 1}

  - name: a cluster was never scraped
    interval: 1m
    input_series:
      - {series: 'up{job="cdcd-eu", instance="n1"}', values: 0x2}
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdClusterDown", job="cdcd-eu", severity="critical", alertstate="firing"}', value: 1}

  - name: a lost majority alerts once
    interval: 1m
    input_series:
      - {series: 'cdcd_raft_leader{job="eu", instance="n1"}', values: 0x6}
      - {series: 'cdcd_raft_leader{job="eu", instance="n2"}', values: 0x6}
      - {series: 'cdcd_raft_leader{job="us", instance="u1"}', values: 1x6}
      - {series: 'cdcd_node_ready{job="eu", instance="n1"}', values: 0x6}
      - {series: 'cdcd_connector_state{job="eu", instance="n1", connector="shop", state="unknown"}', values: 1x6}
      - {series: 'cdcd_connector_ready{job="eu", instance="n1", connector="shop"}', values: 0x6}
    promql_expr_test:
      - {expr: *firing, eval_time: 30s, exp_samples: []}
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdNoLeader", job="eu", severity="critical", alertstate="firing"}', value: 1}

  - name: the leader works but is not scraped
    interval: 1m
    input_series:
      - {series: 'cdcd_raft_leader{job="eu", instance="n1"}', values: 0x2}
      - {series: 'cdcd_connector_state{job="eu", instance="n1", connector="shop", state="running"}', values: 1x2}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m, exp_samples: []}

  - name: an isolated node does not alert for its former connector
    interval: 1m
    input_series:
      - {series: 'cdcd_raft_leader{job="eu", instance="n1"}', values: 1x5}
      - {series: 'cdcd_raft_applied_index{job="eu", instance="n1"}', values: 2000+60x5}
      - {series: 'cdcd_connector_state{job="eu", instance="n1", connector="shop", state="unknown"}', values: 0x5}
      - {series: 'cdcd_connector_ready{job="eu", instance="n1", connector="shop"}', values: 1x5}
      - {series: 'cdcd_node_ready{job="eu", instance="n2"}', values: 0x5}
      - {series: 'cdcd_raft_applied_index{job="eu", instance="n2"}', values: 500x5}
      - {series: 'cdcd_connector_state{job="eu", instance="n2", connector="shop", state="unknown"}', values: 1x5}
      - {series: 'cdcd_connector_ready{job="eu", instance="n2", connector="shop"}', values: 0x5}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m, exp_samples: []}
      - expr: *firing
        eval_time: 5m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdNodeNotReady", job="eu", instance="n2", severity="warning", alertstate="firing"}', value: 1}
          - {labels: 'ALERTS{alertname="CdcdRaftLagHigh", job="eu", instance="n2", severity="warning", alertstate="firing"}', value: 1}

  - name: raft is unstable
    interval: 1m
    input_series:
      - {series: 'up{job="eu", instance="n1"}', values: 1x14}
      - {series: 'cdcd_raft_term{job="eu", instance="n1"}', values: 2x10 3+1x3}
      - {series: 'cdcd_raft_term{job="eu", instance="n2"}', values: 2x10 3+1x3}
      - {series: 'cdcd_raft_term{job="eu", instance="n3"}', values: 2x10 3+1x3}
      - {series: 'cdcd_raft_mirror_failures_total{job="eu", instance="n1"}', values: 0x10 4+4x3}
    promql_expr_test:
      - {expr: *firing, eval_time: 12m, exp_samples: []}
      - expr: *firing
        eval_time: 14m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdFrequentElections", job="eu", severity="warning", alertstate="firing"}', value: 1}
          - {labels: 'ALERTS{alertname="CdcdPositionsNotStored", job="eu", severity="warning", alertstate="firing"}', value: 1}

  - name: a certificate expires
    interval: 1m
    input_series:
      - {series: 'cdcd_certificate_valid_until_seconds{job="eu", instance="n1"}', values: 1209690x2}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m, exp_samples: []}
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - {labels: 'ALERTS{alertname="CdcdCertificateExpiring", job="eu", instance="n1", severity="warning", alertstate="firing"}', value: 1}
