# Prometheus alert rules. See docs/operations/monitor.md.
groups:
  - name: millrace-cluster
    rules:
      - alert: MillraceNodeDown
        expr: up{job=~"millrace.*"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.instance }} does not respond
          runbook: docs/operations/runbooks.md#millracenodedown
      - alert: MillraceClusterDown
        expr: max by (job) (up{job=~"millrace.*"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No node of {{ $labels.job }} responds
          runbook: docs/operations/runbooks.md#millraceclusterdown
      - alert: MillracePlantUnavailable
        expr: max by (job, plant) (millrace_plant_leader * (1 - millrace_plant_silent)) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Plant {{ $labels.plant }} has no working leader
          runbook: docs/operations/runbooks.md#millraceplantunavailable
      - alert: MillraceVoterDown
        expr: max by (job, plant) (millrace_plant_voters_down) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Plant {{ $labels.plant }} has lost redundancy
          runbook: docs/operations/runbooks.md#millracevoterdown
      - alert: MillraceReplicaLagging
        expr: max by (job, plant, node) (millrace_replica_lag_entries) > 10000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.node }} lags behind in plant {{ $labels.plant }}
          runbook: docs/operations/runbooks.md#millracereplicalagging
      - alert: MillraceRequestsFailing
        expr: >-
          sum by (job, instance) (rate(millrace_http_requests_total{status=~"5..", route!="platform"}[5m]))
          / sum by (job, instance) (rate(millrace_http_requests_total{route!="platform"}[5m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.instance }} fails more than 5% of its requests
          runbook: docs/operations/runbooks.md#millracerequestsfailing
  - name: millrace-supervision
    rules:
      - alert: MillracePlantQuarantined
        expr: millrace_plant_quarantined == 1
        labels: {severity: critical}
        annotations:
          summary: Plant {{ $labels.plant }} is quarantined on {{ $labels.instance }}
          runbook: docs/operations/runbooks.md#millraceplantquarantined
      - alert: MillracePlantRestarted
        expr: increase(millrace_plant_restarts_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: Plant {{ $labels.plant }} was restarted on {{ $labels.instance }}
          runbook: docs/operations/runbooks.md#millraceplantrestarted
      - alert: MillraceActorsRestarting
        expr: increase(millrace_actor_restarts_total[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: Actors of plant {{ $labels.plant }} keep failing on {{ $labels.instance }}
          runbook: docs/operations/runbooks.md#millraceactorsrestarting
      - alert: MillraceActorsQuarantined
        expr: millrace_plant_quarantined_actors > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Plant {{ $labels.plant }} has quarantined actors on {{ $labels.instance }}
          runbook: docs/operations/runbooks.md#millraceactorsquarantined
      - alert: MillraceServiceOff
        expr: max by (job, node) (millrace_doctor_findings{code="service_off"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Node {{ $labels.node }} runs without a background service that crashed it
          runbook: docs/operations/runbooks.md#millraceserviceoff
  - name: millrace-storage
    rules:
      - alert: MillraceReplicaDamaged
        expr: millrace_replica_damaged == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Plant {{ $labels.plant }} has unrepaired damage on {{ $labels.instance }}
          runbook: docs/operations/runbooks.md#millracereplicadamaged
      - alert: MillraceReplicaRepaired
        expr: >-
          increase(millrace_replica_repairs_total[1h]) > 0
          or (millrace_replica_repairs_total > 0 unless last_over_time(millrace_replica_repairs_total[1h] offset 1h))
        labels: {severity: warning}
        annotations:
          summary: Plant {{ $labels.plant }} was repaired on {{ $labels.instance }}
          runbook: docs/operations/runbooks.md#millracereplicarepaired
      - alert: MillraceReplicasDiffer
        expr: max by (job, plant) (millrace_plant_differing_replicas) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Replicas of plant {{ $labels.plant }} differ
          runbook: docs/operations/runbooks.md#millracereplicasdiffer
      - alert: MillraceDivergentLog
        expr: >-
          delta(millrace_plant_sealed_branches[1h]) > 0
          or (millrace_plant_sealed_branches > 0 unless last_over_time(millrace_plant_sealed_branches[1h] offset 1h))
        labels: {severity: warning}
        annotations:
          summary: A failover of plant {{ $labels.plant }} left commands behind on {{ $labels.instance }}
          runbook: docs/operations/runbooks.md#millracedivergentlog
  - name: millrace-integration
    rules:
      - alert: MillraceHoldOverdue
        expr: max by (job, plant) (millrace_sla_overdue{sla=~"hold_containment|hold_enforcement"}) > 0 or max by (job, plant) (millrace_doctor_findings{code="hold_waiting"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A hold in plant {{ $labels.plant }} is not enforced
          runbook: docs/operations/runbooks.md#millraceholdoverdue
      - alert: MillraceHoldInDoubt
        expr: max by (job, plant) (millrace_doctor_findings{code=~"hold_in_doubt|hold_unproven"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A hold in plant {{ $labels.plant }} may not stop all its stock
          runbook: docs/operations/runbooks.md#millraceholdindoubt
      - alert: MillraceReleaseUnconfirmed
        expr: max by (job, plant) (millrace_doctor_findings{code="release_unconfirmed"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A system of plant {{ $labels.plant }} may still block released stock
          runbook: docs/operations/runbooks.md#millracereleaseunconfirmed
      - alert: MillraceHoldLapsed
        expr: sum by (job, plant) (increase(millrace_hold_lapses_total[1h])) > 0
        labels: {severity: critical}
        annotations:
          summary: The ERP of plant {{ $labels.plant }} lost the block of a hold
          runbook: docs/operations/runbooks.md#millraceholdlapsed
      - alert: MillraceEndpointFailing
        expr: max by (job, plant, system) (millrace_endpoint_breaker_open unless millrace_endpoint_paused == 1) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The {{ $labels.system }} of plant {{ $labels.plant }} is failing
          runbook: docs/operations/runbooks.md#millraceendpointfailing
      - alert: MillraceDeliveriesDelayed
        expr: max by (job, plant, system) (millrace_outbox_oldest_age_seconds unless millrace_endpoint_paused == 1) > 900
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Deliveries to the {{ $labels.system }} of plant {{ $labels.plant }} are over 15 minutes old
          runbook: docs/operations/runbooks.md#millracedeliveriesdelayed
      - alert: MillraceDeliveriesPaused
        expr: max by (job, plant) (millrace_doctor_findings{code="deliveries_paused"}) > 0
        for: 24h
        labels: {severity: warning}
        annotations:
          summary: Deliveries of plant {{ $labels.plant }} have been paused for a day
          runbook: docs/operations/runbooks.md#millracedeliveriespaused
      - alert: MillraceDeadLetters
        expr: max by (job, plant, system) (millrace_deadletters) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Deliveries to the {{ $labels.system }} of plant {{ $labels.plant }} have failed
          runbook: docs/operations/runbooks.md#millracedeadletters
      - alert: MillraceResultOverdue
        expr: max by (job, plant) (millrace_doctor_findings{code="result_overdue"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A system of plant {{ $labels.plant }} has not reported the results of accepted messages
          runbook: docs/operations/runbooks.md#millraceresultoverdue
      - alert: MillraceExceptionsOpen
        expr: max by (job, plant) (millrace_plant_open_exceptions) > 0
        for: 60m
        labels: {severity: warning}
        annotations:
          summary: Plant {{ $labels.plant }} has had open exceptions for an hour
          runbook: docs/operations/runbooks.md#millraceexceptionsopen
      - alert: MillraceServiceLevelBurning
        expr: max by (job, plant, sla) (millrace_sla_alerting) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: Plant {{ $labels.plant }} is missing its objective for {{ $labels.sla }}
          runbook: docs/operations/runbooks.md#millraceservicelevelburning
  # These alerts follow the findings of `millrace cluster doctor`, which every node reports.
  - name: millrace-doctor
    rules:
      - alert: MillraceRedundancyLost
        expr: max by (job) (millrace_doctor_findings{code="redundancy"}) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: The cluster may not survive the loss of a node
          runbook: docs/operations/runbooks.md#millraceredundancylost
      - alert: MillraceNodesPartitioned
        expr: max by (job, node) (millrace_doctor_findings{code="nodes_partitioned"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.node }} does not hear from a node that is up
          runbook: docs/operations/runbooks.md#millracenodespartitioned
      - alert: MillraceLinkSlow
        expr: max by (job, node) (millrace_doctor_findings{code="link_slow"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.node }} has a slow link to another voter
          runbook: docs/operations/runbooks.md#millracelinkslow
      - alert: MillraceClockWrong
        expr: max by (job, node) (millrace_doctor_findings{code=~"clock_differs|plant_time_ahead"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The time of node {{ $labels.node }}, or of a plant that it leads, is wrong
          runbook: docs/operations/runbooks.md#millraceclockwrong
      - alert: MillraceReplicaStalled
        expr: max by (job, plant, node) (millrace_doctor_findings{code=~"replica_stalled|replica_left_over"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The replica of {{ $labels.plant }} on node {{ $labels.node }} is stalled
          runbook: docs/operations/runbooks.md#millracereplicastalled
      - alert: MillraceMoveStalled
        expr: max by (job, plant) (millrace_doctor_findings{code="move_unfinished"}) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: Plant {{ $labels.plant }} has been moving for 30 minutes
          runbook: docs/operations/runbooks.md#millracemovestalled
      - alert: MillraceStandbyMissing
        expr: max by (job, plant) (millrace_doctor_findings{code=~"standby_missing|failover_incomplete"}) > 0
        for: 60m
        labels: {severity: warning}
        annotations:
          summary: Plant {{ $labels.plant }} has no copy in a second region
          runbook: docs/operations/runbooks.md#millracestandbymissing
      - alert: MillraceUpgradeUnfinished
        expr: max by (job) (millrace_doctor_findings{code=~"upgrade_unfinished|places_guessed"}) > 0
        for: 24h
        labels: {severity: warning}
        annotations:
          summary: An upgrade has been unfinished for a day
          runbook: docs/operations/runbooks.md#millraceupgradeunfinished
      - alert: MillraceChecksFailing
        expr: max by (job) (millrace_doctor_findings{code="unchecked"}) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: The doctor cannot run all of its checks
          runbook: docs/operations/runbooks.md#millracechecksfailing
      - alert: MillraceDiskLow
        expr: max by (job, node) (millrace_doctor_findings{code="disk_low"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.node }} is running out of disk space
          runbook: docs/operations/runbooks.md#millracedisklow
      - alert: MillraceDiskFull
        expr: max by (job, node) (millrace_doctor_findings{code="disk_reserve"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Node {{ $labels.node }} is at its disk reserve and stores nothing
          runbook: docs/operations/runbooks.md#millracediskfull
      - alert: MillraceConflictsOpen
        expr: max by (job, plant) (millrace_doctor_findings{code="conflicts_open"}) > 0
        for: 60m
        labels: {severity: warning}
        annotations:
          summary: Plant {{ $labels.plant }} has unresolved conflicts from a failover
          runbook: docs/operations/runbooks.md#millraceconflictsopen
      - alert: MillraceGapOpen
        expr: max by (job, plant) (millrace_doctor_findings{code="gap_open"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Plant {{ $labels.plant }} may have lost holds in a restore or a failover
          runbook: docs/operations/runbooks.md#millracegapopen
      - alert: MillraceBackupOverdue
        expr: max by (job) (millrace_doctor_findings{code=~"backup_missing|backup_old"}) > 0
        for: 60m
        labels: {severity: warning}
        annotations:
          summary: A plant has no recent backup
          runbook: docs/operations/runbooks.md#millracebackupoverdue
      - alert: MillraceBackupFailing
        expr: max by (job, node) (millrace_doctor_findings{code="backup_failing"}) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: Scheduled backups fail on node {{ $labels.node }}
          runbook: docs/operations/runbooks.md#millracebackupfailing
      - alert: MillraceInputFailing
        expr: max by (job, plant) (millrace_doctor_findings{code="input_failing"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: An input of plant {{ $labels.plant }} is failing
          runbook: docs/operations/runbooks.md#millraceinputfailing
      - alert: MillraceRecordsKept
        expr: max by (job, plant) (millrace_doctor_findings{code="records_kept"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Inbound records of plant {{ $labels.plant }} need an operator
          runbook: docs/operations/runbooks.md#millracerecordskept
      - alert: MillraceFeedFailing
        expr: max by (job, plant) (millrace_doctor_findings{code=~"feed_failing|feed_lagging"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: An event feed of plant {{ $labels.plant }} is failing or lagging
          runbook: docs/operations/runbooks.md#millracefeedfailing
      - alert: MillraceFeedGap
        expr: max by (job, plant) (millrace_doctor_findings{code="feed_gap"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: An event feed of plant {{ $labels.plant }} has lost events
          runbook: docs/operations/runbooks.md#millracefeedgap
      - alert: MillraceSecretInconsistent
        expr: max by (job, plant) (millrace_doctor_findings{code=~"secret_missing|secret_differs|key_missing"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A secret is missing on a node or differs between nodes
          runbook: docs/operations/runbooks.md#millracesecretinconsistent
      - alert: MillraceMisconfigured
        expr: max by (job) (millrace_doctor_findings{code=~"endpoint_misconfigured|time_zone_unknown"}) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: An endpoint or a plant is configured wrongly
          runbook: docs/operations/runbooks.md#millracemisconfigured
      - alert: MillraceCertificateExpiring
        expr: max by (job, node) (millrace_doctor_findings{code=~"certificate_expiring|certificate_expired"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A certificate of node {{ $labels.node }} expires within 14 days
          runbook: docs/operations/runbooks.md#millracecertificateexpiring
      - alert: MillraceTokenExpiring
        expr: max by (job) (millrace_doctor_findings{code="token_expiring"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A client's token expires within 14 days
          runbook: docs/operations/runbooks.md#millracetokenexpiring
