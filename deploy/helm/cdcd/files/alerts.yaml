# Prometheus alert rules for cdcd; see docs/guides/monitoring.md.
#
# The label "job" identifies a cluster. Connector alerts aggregate by job and connector, so that
# each fires once and keeps firing when the connector moves to another node.
groups:
  - name: cdcd-connectors
    rules:
      - alert: CdcdConnectorFailed
        expr: max by (job, connector) (cdcd_connector_state{state="failed"}) == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: Connector {{ $labels.connector }} has failed.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdconnectorfailed'

      # A connector that has lost its database remains "running", but is not ready.
      - alert: CdcdConnectorStalled
        expr: |
          (
            max by (job, connector) (cdcd_connector_state{state=~"starting|unassigned"}) == 1
            or max by (job, connector) (cdcd_connector_ready) == 0
          )
          unless max by (job, connector) (cdcd_connector_state{state="failed"}) == 1
          unless min by (job, connector) (cdcd_connector_state{state="unknown"}) == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: Connector {{ $labels.connector }} is not delivering changes.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdconnectorstalled'

      # The metric appears after a minute. CdcdConnectorStalled covers an outage of the whole connector.
      - alert: CdcdActivityStalled
        expr: |
          max by (job, connector, activity) (cdcd_activity_stalled_seconds) > 0
          unless on (job, connector) max by (job, connector) (cdcd_connector_ready) == 0
        labels: {severity: warning}
        annotations:
          summary: The {{ $labels.activity }} of connector {{ $labels.connector }} makes no progress.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdactivitystalled'

      # An isolated node may not know that the connector was resumed.
      - alert: CdcdConnectorPaused
        expr: |
          max by (job, connector) (cdcd_connector_state{state=~"paused|stopped"}) == 1
          unless on (job, connector) cdcd_connector_state{state=~"running|starting|failed|unassigned"} == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: Connector {{ $labels.connector }} is still paused or stopped.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdconnectorpaused'

      - alert: CdcdCommitLagHigh
        expr: max by (job, connector) (cdcd_commit_lag_seconds) > 60
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Connector {{ $labels.connector }} has uncommitted changes older than a minute.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdcommitlaghigh'

      # The rate excludes a node that no longer reads but still reports its last lag.
      - alert: CdcdReadLagHigh
        expr: max by (job, connector) (cdcd_lag_seconds > 60 and rate(cdcd_row_events_total[5m]) > 0)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Connector {{ $labels.connector }} reads changes older than a minute.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdreadlaghigh'

      # increase() misses the first value of a counter. This rule and the next three therefore
      # use the whole value if the process or the series is less than ten minutes old.
      - alert: CdcdConnectorRestarting
        expr: |
          sum by (job, connector) (
            (cdcd_errors_total{class!~"owner|schema|snapshot|signal|rollback"} and on (job, instance) time() - process_start_time_seconds < 600)
            or (cdcd_errors_total{class!~"owner|schema|snapshot|signal|rollback"} unless cdcd_errors_total offset 10m and on (job, instance) up offset 10m == 1)
            or increase(cdcd_errors_total{class!~"owner|schema|snapshot|signal|rollback"}[10m])
          ) > 3
        labels: {severity: warning}
        annotations:
          summary: Connector {{ $labels.connector }} restarts repeatedly.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdconnectorrestarting'

      - alert: CdcdRowEventsSkipped
        expr: |
          sum by (job, connector) (
            (cdcd_row_events_left_out_total and on (job, instance) time() - process_start_time_seconds < 600)
            or (cdcd_row_events_left_out_total unless cdcd_row_events_left_out_total offset 10m and on (job, instance) up offset 10m == 1)
            or increase(cdcd_row_events_left_out_total[10m])
          ) > 0
        labels: {severity: warning}
        annotations:
          summary: Connector {{ $labels.connector }} skipped unreadable row events.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdroweventsskipped'

      - alert: CdcdDeadLetters
        expr: |
          sum by (job, connector) (
            (cdcd_dead_letters_total and on (job, instance) time() - process_start_time_seconds < 600)
            or (cdcd_dead_letters_total unless cdcd_dead_letters_total offset 10m and on (job, instance) up offset 10m == 1)
            or increase(cdcd_dead_letters_total[10m])
          ) > 0
        labels: {severity: warning}
        annotations:
          summary: Connector {{ $labels.connector }} wrote dead letters.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcddeadletters'

      - alert: CdcdUnloggedChange
        expr: |
          sum by (job, connector) (
            (cdcd_unlogged_changes_total and on (job, instance) time() - process_start_time_seconds < 600)
            or (cdcd_unlogged_changes_total unless cdcd_unlogged_changes_total offset 10m and on (job, instance) up offset 10m == 1)
            or increase(cdcd_unlogged_changes_total[10m])
          ) > 0
        labels: {severity: warning}
        annotations:
          summary: A table of connector {{ $labels.connector }} changed without row events.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdunloggedchange'

      - alert: CdcdCascadingForeignKeys
        expr: max by (job, connector) (cdcd_cascading_foreign_keys) > 0
        labels: {severity: warning}
        annotations:
          summary: Connector {{ $labels.connector }} may miss cascaded changes.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdcascadingforeignkeys'

      - alert: CdcdColumnHiddenByOrigin
        expr: max by (job, connector) (cdcd_hidden_by_origin) > 0
        labels: {severity: warning}
        annotations:
          summary: Connector {{ $labels.connector }} hides a renamed or copied column that its configuration does not name.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdcolumnhiddenbyorigin'

      # Every node reports the same number. The delay omits a mark that a short snapshot clears.
      # A recurring cause keeps its mark although automatic repair keeps up. It also keeps a
      # refused repair queued, which the outcomes reveal. No repair excuses a mark for over three hours.
      - alert: CdcdRepairNeeded
        expr: |
          max by (job, connector) (cdcd_repairs_needed) > 0 unless on (job, connector) (
            cdcd_auto_repair_active == 1 unless on (job, connector) cdcd_mark_age_seconds >= 3 * 3600
            unless on (job, connector)
              sum by (job, connector) (increase(cdcd_verifications_total{outcome=~"different|unknown"}[3h]))
              > sum by (job, connector) (increase(cdcd_verifications_total{outcome=~"equal|repaired"}[3h])) + 2
          )
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Topics of connector {{ $labels.connector }} may differ from their tables.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdrepairneeded'

      - alert: CdcdRepairWaiting
        expr: max by (job, connector) (cdcd_repairs_waiting) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A repair of connector {{ $labels.connector }} waits for approval.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdrepairwaiting'

      - alert: CdcdVerificationOverdue
        expr: max by (job, connector) (cdcd_verification_overdue_seconds > cdcd_verification_interval_seconds) >= 600
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A verification of connector {{ $labels.connector }} is overdue by {{ $value | humanizeDuration }}.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdverificationoverdue'

  - name: cdcd-database
    rules:
      - alert: CdcdBinlogPurgeNear
        expr: min by (job, connector) (cdcd_binlog_time_until_purge_seconds <= cdcd_binlog_retention_seconds / 2)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Connector {{ $labels.connector }} may lose unread binlog in {{ $value | humanizeDuration }}.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdbinlogpurgenear'

      - alert: CdcdSourceCheckFailing
        expr: min by (job, connector) (cdcd_source_check_success) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The server of connector {{ $labels.connector }} cannot be checked.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdsourcecheckfailing'

      - alert: CdcdReplicaStopped
        expr: min by (job, connector, channel) (cdcd_replica_running) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The replica of connector {{ $labels.connector }} is not replicating.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdreplicastopped'

      - alert: CdcdReplicaLagHigh
        expr: max by (job, connector, channel) (cdcd_replica_lag_seconds - cdcd_replica_configured_delay_seconds) > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The replica of connector {{ $labels.connector }} lags by more than a minute.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdreplicalaghigh'

      - alert: CdcdReplicaFiltersTables
        expr: max by (job, connector) (cdcd_replica_filtered_tables) > 0
        labels: {severity: critical}
        annotations:
          summary: Replication filters exclude tables of connector {{ $labels.connector }}.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdreplicafilterstables'

      - alert: CdcdGroupMemberUnhealthy
        expr: min by (job, connector) (cdcd_group_member_healthy) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The server of connector {{ $labels.connector }} does not receive the changes of its group.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdgroupmemberunhealthy'

      - alert: CdcdNoFailoverCandidate
        expr: max by (job, connector) (cdcd_failover_candidates) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Connector {{ $labels.connector }} has no server to fail over to.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdnofailovercandidate'

  - name: cdcd-archive
    rules:
      - alert: CdcdNotArchiving
        expr: max by (job, connector) (cdcd_archive_state{state="archiving"}) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The binlog of connector {{ $labels.connector }} is not being archived.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdnotarchiving'

      - alert: CdcdArchiveLagHigh
        expr: max by (job, connector) (cdcd_archive_lag_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The archive of connector {{ $labels.connector }} lags by more than five minutes.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdarchivelaghigh'

      - alert: CdcdArchiveGap
        expr: max by (job, connector) (cdcd_archive_gaps) > min by (job, connector) (min_over_time(cdcd_archive_gaps[1h]))
        labels: {severity: warning}
        annotations:
          summary: The archive of connector {{ $labels.connector }} has a new gap.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdarchivegap'

      - alert: CdcdArchivePositionLost
        expr: max by (job, connector) (cdcd_archive_position_lost) == 1
        labels: {severity: critical}
        annotations:
          summary: Connector {{ $labels.connector }} needs binlog that neither the archive nor the server has.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdarchivepositionlost'

  - name: cdcd-cluster
    rules:
      # Also fires if service discovery has removed every target.
      - alert: CdcdClusterDown
        expr: |
          group by (job) (last_over_time(cdcd_raft_term[1d]) or up{job=~"cdcd.*"})
          unless on (job) up == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No cdcd node of job {{ $labels.job }} can be scraped.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdclusterdown'

      - alert: CdcdNodeDown
        expr: |
          up == 0 and on (job) up == 1
          and on (job) group by (job) (last_over_time(cdcd_raft_term[1d]) or up{job=~"cdcd.*"})
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.instance }} cannot be scraped.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdnodedown'

      - alert: CdcdNodeNotReady
        expr: cdcd_node_ready == 0 and on (job) cdcd_raft_leader == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.instance }} is not ready.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdnodenotready'

      # These states come from a leader, even one that Prometheus cannot scrape.
      - alert: CdcdNoLeader
        expr: |
          max by (job) (cdcd_raft_leader) == 0
          unless on (job) cdcd_connector_state{state=~"running|starting|failed|unassigned"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Cluster {{ $labels.job }} has no leader.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdnoleader'

      - alert: CdcdFrequentElections
        expr: max by (job) (cdcd_raft_term) - max by (job) (cdcd_raft_term offset 10m) > 3
        labels: {severity: warning}
        annotations:
          summary: Cluster {{ $labels.job }} holds frequent elections.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdfrequentelections'

      - alert: CdcdRaftLagHigh
        expr: max by (job) (cdcd_raft_applied_index) - on (job) group_right () cdcd_raft_applied_index > 1000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.instance }} lags behind the raft log.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdraftlaghigh'

      - alert: CdcdPositionsNotStored
        expr: sum by (job) (increase(cdcd_raft_mirror_failures_total[10m])) > 10
        labels: {severity: warning}
        annotations:
          summary: Cluster {{ $labels.job }} fails to store positions in the raft log.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdpositionsnotstored'

      - alert: CdcdCertificateExpiring
        expr: cdcd_certificate_valid_until_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: The certificate of node {{ $labels.instance }} expires within 14 days.
          runbook_url: '{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#cdcdcertificateexpiring'
