# For `promtool test rules`. Each fault starts at minute 10 and is over by minute 110, unless its alert waits longer.
rule_files: [../../config/monitoring/alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="millrace",instance="a"}', values: 1x9 0x99 1x99}
      - {series: 'up{job="other",instance="x"}', values: 1x9 0x99 1x99}
    alert_rule_test:
      - {eval_time: 11m, alertname: MillraceNodeDown}
      - eval_time: 17m
        alertname: MillraceNodeDown
        exp_alerts:
          - exp_labels: {job: millrace, instance: a, severity: warning}
            exp_annotations:
              summary: Node a does not respond
              runbook: docs/operations/runbooks.md#millracenodedown
      - {eval_time: 200m, alertname: MillraceNodeDown}
  - interval: 1m
    input_series:
      - {series: 'up{job="millrace",instance="a"}', values: 1x9 0x99 1x99}
      - {series: 'up{job="millrace",instance="b"}', values: 1x9 0x99 1x99}
    alert_rule_test:
      - {eval_time: 10m, alertname: MillraceClusterDown}
      - eval_time: 16m
        alertname: MillraceClusterDown
        exp_alerts:
          - exp_labels: {job: millrace, severity: critical}
            exp_annotations:
              summary: No node of millrace responds
              runbook: docs/operations/runbooks.md#millraceclusterdown
      - {eval_time: 200m, alertname: MillraceClusterDown}
  - interval: 1m
    input_series:
      - {series: 'millrace_plant_leader{job="millrace",plant="hamburg",instance="a"}', values: 1x9 1x99 1x99}
      - {series: 'millrace_plant_silent{job="millrace",plant="hamburg",instance="a"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 10m, alertname: MillracePlantUnavailable}
      - eval_time: 16m
        alertname: MillracePlantUnavailable
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, severity: critical}
            exp_annotations:
              summary: Plant hamburg has no working leader
              runbook: docs/operations/runbooks.md#millraceplantunavailable
      - {eval_time: 200m, alertname: MillracePlantUnavailable}
  - interval: 1m
    input_series:
      - {series: 'millrace_plant_voters_down{job="millrace",plant="hamburg",instance="a"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 19m, alertname: MillraceVoterDown}
      - eval_time: 25m
        alertname: MillraceVoterDown
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, severity: warning}
            exp_annotations:
              summary: Plant hamburg has lost redundancy
              runbook: docs/operations/runbooks.md#millracevoterdown
      - {eval_time: 200m, alertname: MillraceVoterDown}
  - interval: 1m
    input_series:
      - {series: 'millrace_replica_lag_entries{job="millrace",plant="hamburg",instance="a",node="2"}', values: 10000x9 10001x99 10000x99}
    alert_rule_test:
      - {eval_time: 19m, alertname: MillraceReplicaLagging}
      - eval_time: 25m
        alertname: MillraceReplicaLagging
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, node: 2, severity: warning}
            exp_annotations:
              summary: Node 2 lags behind in plant hamburg
              runbook: docs/operations/runbooks.md#millracereplicalagging
      - {eval_time: 200m, alertname: MillraceReplicaLagging}
  - interval: 1m
    input_series:
      - {series: 'millrace_http_requests_total{job="millrace",instance="a",route="command",status="503"}', values: 0x9 10+10x99 1000x99}
      - {series: 'millrace_http_requests_total{job="millrace",instance="a",route="command",status="200"}', values: 0+100x209}
    alert_rule_test:
      - {eval_time: 19m, alertname: MillraceRequestsFailing}
      - eval_time: 25m
        alertname: MillraceRequestsFailing
        exp_alerts:
          - exp_labels: {job: millrace, instance: a, severity: warning}
            exp_annotations:
              summary: Node a fails more than 5% of its requests
              runbook: docs/operations/runbooks.md#millracerequestsfailing
      - {eval_time: 200m, alertname: MillraceRequestsFailing}
  - interval: 1m
    input_series:
      - {series: 'millrace_plant_quarantined{job="millrace",plant="hamburg",instance="a"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 9m, alertname: MillracePlantQuarantined}
      - eval_time: 15m
        alertname: MillracePlantQuarantined
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, instance: a, severity: critical}
            exp_annotations:
              summary: Plant hamburg is quarantined on a
              runbook: docs/operations/runbooks.md#millraceplantquarantined
      - {eval_time: 200m, alertname: MillracePlantQuarantined}
  - interval: 1m
    input_series:
      - {series: 'millrace_plant_restarts_total{job="millrace",plant="hamburg",instance="a"}', values: 0x9 1+1x99 100x99}
    alert_rule_test:
      - {eval_time: 9m, alertname: MillracePlantRestarted}
      - eval_time: 15m
        alertname: MillracePlantRestarted
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, instance: a, severity: warning}
            exp_annotations:
              summary: Plant hamburg was restarted on a
              runbook: docs/operations/runbooks.md#millraceplantrestarted
      - {eval_time: 200m, alertname: MillracePlantRestarted}
  - interval: 1m
    input_series:
      - {series: 'millrace_actor_restarts_total{job="millrace",plant="hamburg",instance="a"}', values: 0x9 1+1x99 100x99}
    alert_rule_test:
      - {eval_time: 9m, alertname: MillraceActorsRestarting}
      - eval_time: 15m
        alertname: MillraceActorsRestarting
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, instance: a, severity: warning}
            exp_annotations:
              summary: Actors of plant hamburg keep failing on a
              runbook: docs/operations/runbooks.md#millraceactorsrestarting
      - {eval_time: 200m, alertname: MillraceActorsRestarting}
  - interval: 1m
    input_series:
      - {series: 'millrace_plant_quarantined_actors{job="millrace",plant="hamburg",instance="a"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 14m, alertname: MillraceActorsQuarantined}
      - eval_time: 20m
        alertname: MillraceActorsQuarantined
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, instance: a, severity: critical}
            exp_annotations:
              summary: Plant hamburg has quarantined actors on a
              runbook: docs/operations/runbooks.md#millraceactorsquarantined
      - {eval_time: 200m, alertname: MillraceActorsQuarantined}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="service_off",node="2"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 14m, alertname: MillraceServiceOff}
      - eval_time: 17m
        alertname: MillraceServiceOff
        exp_alerts:
          - exp_labels: {job: millrace, node: "2", severity: critical}
            exp_annotations:
              summary: Node 2 runs without a background service that crashed it
              runbook: docs/operations/runbooks.md#millraceserviceoff
      - {eval_time: 200m, alertname: MillraceServiceOff}
  - interval: 1m
    input_series:
      - {series: 'millrace_replica_damaged{job="millrace",plant="hamburg",instance="a"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 14m, alertname: MillraceReplicaDamaged}
      - eval_time: 20m
        alertname: MillraceReplicaDamaged
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, instance: a, severity: critical}
            exp_annotations:
              summary: Plant hamburg has unrepaired damage on a
              runbook: docs/operations/runbooks.md#millracereplicadamaged
      - {eval_time: 200m, alertname: MillraceReplicaDamaged}
  - interval: 1m
    input_series:
      - {series: 'millrace_replica_repairs_total{job="millrace",plant="hamburg",instance="a"}', values: 0x9 1+1x99 100x99}
    alert_rule_test:
      - {eval_time: 9m, alertname: MillraceReplicaRepaired}
      - eval_time: 15m
        alertname: MillraceReplicaRepaired
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, instance: a, severity: warning}
            exp_annotations:
              summary: Plant hamburg was repaired on a
              runbook: docs/operations/runbooks.md#millracereplicarepaired
      - {eval_time: 200m, alertname: MillraceReplicaRepaired}
  - interval: 1m
    input_series:
      - {series: 'millrace_plant_differing_replicas{job="millrace",plant="hamburg",instance="a"}', values: 0x9 1x99 0x99}
      - {series: 'millrace_plant_differing_replicas{job="millrace",plant="hamburg",instance="b"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 14m, alertname: MillraceReplicasDiffer}
      - eval_time: 20m
        alertname: MillraceReplicasDiffer
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, severity: critical}
            exp_annotations:
              summary: Replicas of plant hamburg differ
              runbook: docs/operations/runbooks.md#millracereplicasdiffer
      - {eval_time: 200m, alertname: MillraceReplicasDiffer}
  - interval: 1m
    input_series:
      - {series: 'millrace_plant_sealed_branches{job="millrace",plant="hamburg",instance="a"}', values: _x10 1x199}
    alert_rule_test:
      - {eval_time: 9m, alertname: MillraceDivergentLog}
      - eval_time: 15m
        alertname: MillraceDivergentLog
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, instance: a, severity: warning}
            exp_annotations:
              summary: A failover of plant hamburg left commands behind on a
              runbook: docs/operations/runbooks.md#millracedivergentlog
      - {eval_time: 200m, alertname: MillraceDivergentLog}
  - interval: 1m
    input_series:
      - {series: 'millrace_sla_overdue{job="millrace",plant="hamburg",instance="a",sla="hold_enforcement"}', values: 0x9 1x99 0x99}
      - {series: 'millrace_sla_overdue{job="millrace",plant="hamburg",instance="b",sla="hold_enforcement"}', values: 0x9 1x99 0x99}
      - {series: 'millrace_sla_overdue{job="millrace",plant="hamburg",instance="a",sla="delayed_confirmations"}', values: 1x9 1x99 1x99}
    alert_rule_test:
      - {eval_time: 10m, alertname: MillraceHoldOverdue}
      - eval_time: 16m
        alertname: MillraceHoldOverdue
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, severity: critical}
            exp_annotations:
              summary: A hold in plant hamburg is not enforced
              runbook: docs/operations/runbooks.md#millraceholdoverdue
      - {eval_time: 200m, alertname: MillraceHoldOverdue}
  - interval: 1m
    input_series:
      - {series: 'millrace_hold_lapses_total{job="millrace",plant="hamburg",instance="a"}', values: 0x9 1x199}
    alert_rule_test:
      - {eval_time: 9m, alertname: MillraceHoldLapsed}
      - eval_time: 12m
        alertname: MillraceHoldLapsed
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, severity: critical}
            exp_annotations:
              summary: The ERP of plant hamburg lost the block of a hold
              runbook: docs/operations/runbooks.md#millraceholdlapsed
      - {eval_time: 200m, alertname: MillraceHoldLapsed}
  - interval: 1m
    input_series:
      - {series: 'millrace_endpoint_breaker_open{job="millrace",plant="hamburg",instance="a",system="erp"}', values: 0x9 1x99 0x99}
      - {series: 'millrace_endpoint_breaker_open{job="millrace",plant="hamburg",instance="b",system="erp"}', values: 0x9 1x99 0x99}
      - {series: 'millrace_endpoint_breaker_open{job="millrace",plant="hamburg",instance="a",system="mes"}', values: 0x9 1x99 0x99}
      - {series: 'millrace_endpoint_paused{job="millrace",plant="hamburg",instance="a",system="mes"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 14m, alertname: MillraceEndpointFailing}
      - eval_time: 20m
        alertname: MillraceEndpointFailing
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, system: erp, severity: warning}
            exp_annotations:
              summary: The erp of plant hamburg is failing
              runbook: docs/operations/runbooks.md#millraceendpointfailing
      - {eval_time: 200m, alertname: MillraceEndpointFailing}
  - interval: 1m
    input_series:
      - {series: 'millrace_outbox_oldest_age_seconds{job="millrace",plant="hamburg",instance="a",system="erp"}', values: 900x9 901x99 900x99}
      - {series: 'millrace_outbox_oldest_age_seconds{job="millrace",plant="hamburg",instance="b",system="erp"}', values: 900x9 901x99 900x99}
    alert_rule_test:
      - {eval_time: 14m, alertname: MillraceDeliveriesDelayed}
      - eval_time: 20m
        alertname: MillraceDeliveriesDelayed
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, system: erp, severity: warning}
            exp_annotations:
              summary: Deliveries to the erp of plant hamburg are over 15 minutes old
              runbook: docs/operations/runbooks.md#millracedeliveriesdelayed
      - {eval_time: 200m, alertname: MillraceDeliveriesDelayed}
  - interval: 1m
    input_series:
      - {series: 'millrace_deadletters{job="millrace",plant="hamburg",instance="a",system="erp"}', values: 0x9 1x99 0x99}
      - {series: 'millrace_deadletters{job="millrace",plant="hamburg",instance="b",system="erp"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 14m, alertname: MillraceDeadLetters}
      - eval_time: 20m
        alertname: MillraceDeadLetters
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, system: erp, severity: warning}
            exp_annotations:
              summary: Deliveries to the erp of plant hamburg have failed
              runbook: docs/operations/runbooks.md#millracedeadletters
      - {eval_time: 200m, alertname: MillraceDeadLetters}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",plant="hamburg",instance="a",code="result_overdue"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 14m, alertname: MillraceResultOverdue}
      - eval_time: 20m
        alertname: MillraceResultOverdue
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, severity: warning}
            exp_annotations:
              summary: A system of plant hamburg has not reported the results of accepted messages
              runbook: docs/operations/runbooks.md#millraceresultoverdue
      - {eval_time: 200m, alertname: MillraceResultOverdue}
  - interval: 1m
    input_series:
      - {series: 'millrace_plant_open_exceptions{job="millrace",plant="hamburg",instance="a"}', values: 0x9 1x99 0x99}
      - {series: 'millrace_plant_open_exceptions{job="millrace",plant="hamburg",instance="b"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 69m, alertname: MillraceExceptionsOpen}
      - eval_time: 75m
        alertname: MillraceExceptionsOpen
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, severity: warning}
            exp_annotations:
              summary: Plant hamburg has had open exceptions for an hour
              runbook: docs/operations/runbooks.md#millraceexceptionsopen
      - {eval_time: 200m, alertname: MillraceExceptionsOpen}
  - interval: 1m
    input_series:
      - {series: 'millrace_sla_alerting{job="millrace",plant="hamburg",instance="a",sla="order_release_latency"}', values: 0x9 1x99 0x99}
      - {series: 'millrace_sla_alerting{job="millrace",plant="hamburg",instance="b",sla="order_release_latency"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 11m, alertname: MillraceServiceLevelBurning}
      - eval_time: 17m
        alertname: MillraceServiceLevelBurning
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, sla: order_release_latency, severity: warning}
            exp_annotations:
              summary: Plant hamburg is missing its objective for order_release_latency
              runbook: docs/operations/runbooks.md#millraceservicelevelburning
      - {eval_time: 200m, alertname: MillraceServiceLevelBurning}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="redundancy",plant="hamburg",node="2"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 39m, alertname: MillraceRedundancyLost}
      - eval_time: 42m
        alertname: MillraceRedundancyLost
        exp_alerts:
          - exp_labels: {job: millrace, severity: warning}
            exp_annotations:
              summary: The cluster may not survive the loss of a node
              runbook: docs/operations/runbooks.md#millraceredundancylost
      - {eval_time: 200m, alertname: MillraceRedundancyLost}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="nodes_partitioned",plant="hamburg",node="2"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 14m, alertname: MillraceNodesPartitioned}
      - eval_time: 17m
        alertname: MillraceNodesPartitioned
        exp_alerts:
          - exp_labels: {job: millrace, node: "2", severity: warning}
            exp_annotations:
              summary: Node 2 does not hear from a node that is up
              runbook: docs/operations/runbooks.md#millracenodespartitioned
      - {eval_time: 200m, alertname: MillraceNodesPartitioned}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="link_slow",node="2"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 14m, alertname: MillraceLinkSlow}
      - eval_time: 17m
        alertname: MillraceLinkSlow
        exp_alerts:
          - exp_labels: {job: millrace, node: "2", severity: warning}
            exp_annotations:
              summary: Node 2 has a slow link to another voter
              runbook: docs/operations/runbooks.md#millracelinkslow
      - {eval_time: 200m, alertname: MillraceLinkSlow}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="clock_differs",node="2"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 14m, alertname: MillraceClockWrong}
      - eval_time: 17m
        alertname: MillraceClockWrong
        exp_alerts:
          - exp_labels: {job: millrace, node: "2", severity: warning}
            exp_annotations:
              summary: The time of node 2, or of a plant that it leads, is wrong
              runbook: docs/operations/runbooks.md#millraceclockwrong
      - {eval_time: 200m, alertname: MillraceClockWrong}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="replica_left_over",plant="hamburg",node="2"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 19m, alertname: MillraceReplicaStalled}
      - eval_time: 22m
        alertname: MillraceReplicaStalled
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, node: "2", severity: warning}
            exp_annotations:
              summary: The replica of hamburg on node 2 is stalled
              runbook: docs/operations/runbooks.md#millracereplicastalled
      - {eval_time: 200m, alertname: MillraceReplicaStalled}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="move_unfinished",plant="hamburg",node="2"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 39m, alertname: MillraceMoveStalled}
      - eval_time: 42m
        alertname: MillraceMoveStalled
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, severity: warning}
            exp_annotations:
              summary: Plant hamburg has been moving for 30 minutes
              runbook: docs/operations/runbooks.md#millracemovestalled
      - {eval_time: 200m, alertname: MillraceMoveStalled}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="failover_incomplete",plant="hamburg",node="2"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 69m, alertname: MillraceStandbyMissing}
      - eval_time: 72m
        alertname: MillraceStandbyMissing
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, severity: warning}
            exp_annotations:
              summary: Plant hamburg has no copy in a second region
              runbook: docs/operations/runbooks.md#millracestandbymissing
      - {eval_time: 200m, alertname: MillraceStandbyMissing}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="upgrade_unfinished",plant="hamburg",node="2"}', values: 0x9 1x1499 0x99}
    alert_rule_test:
      - {eval_time: 1449m, alertname: MillraceUpgradeUnfinished}
      - eval_time: 1452m
        alertname: MillraceUpgradeUnfinished
        exp_alerts:
          - exp_labels: {job: millrace, severity: warning}
            exp_annotations:
              summary: An upgrade has been unfinished for a day
              runbook: docs/operations/runbooks.md#millraceupgradeunfinished
      - {eval_time: 1600m, alertname: MillraceUpgradeUnfinished}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="unchecked",plant="hamburg",node="2"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 39m, alertname: MillraceChecksFailing}
      - eval_time: 42m
        alertname: MillraceChecksFailing
        exp_alerts:
          - exp_labels: {job: millrace, severity: warning}
            exp_annotations:
              summary: The doctor cannot run all of its checks
              runbook: docs/operations/runbooks.md#millracechecksfailing
      - {eval_time: 200m, alertname: MillraceChecksFailing}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="disk_low",plant="hamburg",node="2"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 14m, alertname: MillraceDiskLow}
      - eval_time: 17m
        alertname: MillraceDiskLow
        exp_alerts:
          - exp_labels: {job: millrace, node: "2", severity: warning}
            exp_annotations:
              summary: Node 2 is running out of disk space
              runbook: docs/operations/runbooks.md#millracedisklow
      - {eval_time: 200m, alertname: MillraceDiskLow}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="disk_reserve",plant="hamburg",node="2"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 10m, alertname: MillraceDiskFull}
      - eval_time: 13m
        alertname: MillraceDiskFull
        exp_alerts:
          - exp_labels: {job: millrace, node: "2", severity: critical}
            exp_annotations:
              summary: Node 2 is at its disk reserve and stores nothing
              runbook: docs/operations/runbooks.md#millracediskfull
      - {eval_time: 200m, alertname: MillraceDiskFull}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="conflicts_open",plant="hamburg",node="2"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 69m, alertname: MillraceConflictsOpen}
      - eval_time: 72m
        alertname: MillraceConflictsOpen
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, severity: warning}
            exp_annotations:
              summary: Plant hamburg has unresolved conflicts from a failover
              runbook: docs/operations/runbooks.md#millraceconflictsopen
      - {eval_time: 200m, alertname: MillraceConflictsOpen}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="gap_open",plant="hamburg",node="2"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 14m, alertname: MillraceGapOpen}
      - eval_time: 17m
        alertname: MillraceGapOpen
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, severity: critical}
            exp_annotations:
              summary: Plant hamburg may have lost holds in a restore or a failover
              runbook: docs/operations/runbooks.md#millracegapopen
      - {eval_time: 200m, alertname: MillraceGapOpen}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="backup_old",plant="hamburg",node="2"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 69m, alertname: MillraceBackupOverdue}
      - eval_time: 72m
        alertname: MillraceBackupOverdue
        exp_alerts:
          - exp_labels: {job: millrace, severity: warning}
            exp_annotations:
              summary: A plant has no recent backup
              runbook: docs/operations/runbooks.md#millracebackupoverdue
      - {eval_time: 200m, alertname: MillraceBackupOverdue}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="backup_failing",plant="hamburg",node="2"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 39m, alertname: MillraceBackupFailing}
      - eval_time: 42m
        alertname: MillraceBackupFailing
        exp_alerts:
          - exp_labels: {job: millrace, node: "2", severity: warning}
            exp_annotations:
              summary: Scheduled backups fail on node 2
              runbook: docs/operations/runbooks.md#millracebackupfailing
      - {eval_time: 200m, alertname: MillraceBackupFailing}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="input_failing",plant="hamburg",node="2"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 14m, alertname: MillraceInputFailing}
      - eval_time: 17m
        alertname: MillraceInputFailing
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, severity: warning}
            exp_annotations:
              summary: An input of plant hamburg is failing
              runbook: docs/operations/runbooks.md#millraceinputfailing
      - {eval_time: 200m, alertname: MillraceInputFailing}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="feed_lagging",plant="hamburg"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 14m, alertname: MillraceFeedFailing}
      - eval_time: 17m
        alertname: MillraceFeedFailing
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, severity: warning}
            exp_annotations:
              summary: An event feed of plant hamburg is failing or lagging
              runbook: docs/operations/runbooks.md#millracefeedfailing
      - {eval_time: 200m, alertname: MillraceFeedFailing}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="feed_gap",plant="hamburg"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 14m, alertname: MillraceFeedGap}
      - eval_time: 17m
        alertname: MillraceFeedGap
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, severity: warning}
            exp_annotations:
              summary: An event feed of plant hamburg has lost events
              runbook: docs/operations/runbooks.md#millracefeedgap
      - {eval_time: 200m, alertname: MillraceFeedGap}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="records_kept",plant="hamburg",node="2"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 24m, alertname: MillraceRecordsKept}
      - eval_time: 27m
        alertname: MillraceRecordsKept
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, severity: warning}
            exp_annotations:
              summary: Inbound records of plant hamburg need an operator
              runbook: docs/operations/runbooks.md#millracerecordskept
      - {eval_time: 200m, alertname: MillraceRecordsKept}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="secret_differs",plant="hamburg",node="2"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 14m, alertname: MillraceSecretInconsistent}
      - eval_time: 17m
        alertname: MillraceSecretInconsistent
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, severity: warning}
            exp_annotations:
              summary: A secret is missing on a node or differs between nodes
              runbook: docs/operations/runbooks.md#millracesecretinconsistent
      - {eval_time: 200m, alertname: MillraceSecretInconsistent}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="time_zone_unknown",plant="hamburg",node="2"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 39m, alertname: MillraceMisconfigured}
      - eval_time: 42m
        alertname: MillraceMisconfigured
        exp_alerts:
          - exp_labels: {job: millrace, severity: warning}
            exp_annotations:
              summary: An endpoint or a plant is configured wrongly
              runbook: docs/operations/runbooks.md#millracemisconfigured
      - {eval_time: 200m, alertname: MillraceMisconfigured}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="hold_in_doubt",plant="hamburg"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 14m, alertname: MillraceHoldInDoubt}
      - eval_time: 17m
        alertname: MillraceHoldInDoubt
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, severity: warning}
            exp_annotations:
              summary: A hold in plant hamburg may not stop all its stock
              runbook: docs/operations/runbooks.md#millraceholdindoubt
      - {eval_time: 200m, alertname: MillraceHoldInDoubt}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="release_unconfirmed",plant="hamburg"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 14m, alertname: MillraceReleaseUnconfirmed}
      - eval_time: 17m
        alertname: MillraceReleaseUnconfirmed
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, severity: warning}
            exp_annotations:
              summary: A system of plant hamburg may still block released stock
              runbook: docs/operations/runbooks.md#millracereleaseunconfirmed
      - {eval_time: 200m, alertname: MillraceReleaseUnconfirmed}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="certificate_expired",plant="hamburg",node="2"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 14m, alertname: MillraceCertificateExpiring}
      - eval_time: 17m
        alertname: MillraceCertificateExpiring
        exp_alerts:
          - exp_labels: {job: millrace, node: "2", severity: warning}
            exp_annotations:
              summary: A certificate of node 2 expires within 14 days
              runbook: docs/operations/runbooks.md#millracecertificateexpiring
      - {eval_time: 200m, alertname: MillraceCertificateExpiring}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="token_expiring",plant="hamburg",node="2"}', values: 0x9 1x99 0x99}
    alert_rule_test:
      - {eval_time: 14m, alertname: MillraceTokenExpiring}
      - eval_time: 17m
        alertname: MillraceTokenExpiring
        exp_alerts:
          - exp_labels: {job: millrace, severity: warning}
            exp_annotations:
              summary: A client's token expires within 14 days
              runbook: docs/operations/runbooks.md#millracetokenexpiring
      - {eval_time: 200m, alertname: MillraceTokenExpiring}
  - interval: 1m
    input_series:
      - {series: 'millrace_doctor_findings{job="millrace",code="deliveries_paused",plant="hamburg"}', values: 0x9 1x1500}
    alert_rule_test:
      - {eval_time: 23h, alertname: MillraceDeliveriesPaused}
      - eval_time: 25h
        alertname: MillraceDeliveriesPaused
        exp_alerts:
          - exp_labels: {job: millrace, plant: hamburg, severity: warning}
            exp_annotations:
              summary: Deliveries of plant hamburg have been paused for a day
              runbook: docs/operations/runbooks.md#millracedeliveriespaused
