// Everything that the doctor can find. A row gives the finding its JSON fields, its effect on the
// exit code and its metric, and names its alert and runbook entry (tests/monitoring checks both).
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

namespace millrace::health {

/// A fault makes the doctor exit with 1. A warning does not, but withholds "all is well".
enum class severity : std::uint8_t { fault, warning };

struct finding_type {
  std::string_view code;
  std::string_view check;  // the category, which is older and coarser than the code
  severity level;
  std::string_view alert;  // in config/monitoring/alerts.yml, and the runbook's heading
};

// The comment above each row is its meaning in docs/reference/findings.md (./mill docs).
inline constexpr auto finding_types = std::to_array<finding_type>({
    // A node is down, drained or refused, or a quorum is at risk.
    {"redundancy", "cluster", severity::fault, "MillraceRedundancyLost"},
    // Two running nodes cannot reach each other.
    {"nodes_partitioned", "cluster", severity::fault, "MillraceNodesPartitioned"},
    // The round trip between two voters exceeds `round_trip_warning_ms`.
    {"link_slow", "cluster", severity::warning, "MillraceLinkSlow"},
    // A node's time differs from that of the other nodes, or from its machine's clock.
    {"clock_differs", "cluster", severity::fault, "MillraceClockWrong"},
    // A plant's time is ahead of its leader's clock, because a clock is or was wrong.
    {"plant_time_ahead", "cluster", severity::warning, "MillraceClockWrong"},
    // The nodes run different versions, or the new version's features are not enabled yet.
    {"upgrade_unfinished", "cluster", severity::fault, "MillraceUpgradeUnfinished"},
    // Finishing the upgrade will put the places of inspected or conceded stock in doubt.
    {"places_guessed", "cluster", severity::warning, "MillraceUpgradeUnfinished"},
    // A voter or standby is missing or does not catch up, so it cannot take over.
    {"replica_stalled", "cluster", severity::fault, "MillraceReplicaStalled"},
    // A node keeps a replica of a group that it has left.
    {"replica_left_over", "cluster", severity::fault, "MillraceReplicaStalled"},
    // A replica's state or journal differs from that of the others.
    {"replica_differs", "cluster", severity::fault, "MillraceReplicasDiffer"},
    // A plant's leader has no lease.
    {"leader_fenced", "cluster", severity::fault, "MillracePlantUnavailable"},
    // A plant has not finished its move to other nodes.
    {"move_unfinished", "cluster", severity::fault, "MillraceMoveStalled"},
    // `_system` or `enterprise` lacks the copy that another plant's failover needs.
    {"failover_incomplete", "cluster", severity::fault, "MillraceStandbyMissing"},
    // The cluster has a second region, but the plant has no copy there.
    {"standby_missing", "cluster", severity::warning, "MillraceStandbyMissing"},
    // A replica has damaged data that is not repaired yet.
    {"damage", "storage", severity::fault, "MillraceReplicaDamaged"},
    // A node's free disk space is below its reserve, so it stores nothing.
    {"disk_reserve", "storage", severity::fault, "MillraceDiskFull"},
    // A node has less free space than `disk_warning_bytes`, or nears `journal_map_bytes`.
    {"disk_low", "storage", severity::warning, "MillraceDiskLow"},
    // A replica has failed repeatedly. It stores the journal but serves nothing.
    {"plant_quarantined", "supervision", severity::fault, "MillracePlantQuarantined"},
    // Actors on the node that was asked cannot be loaded or keep failing.
    {"actors_quarantined", "supervision", severity::fault, "MillraceActorsQuarantined"},
    // A background service has crashed a node twice, so the node runs without it.
    {"service_off", "supervision", severity::fault, "MillraceServiceOff"},
    // Deliveries to an external system fail, and stay queued.
    {"deliveries_failing", "endpoint", severity::fault, "MillraceEndpointFailing"},
    // Deliveries wait because their endpoint is paused.
    {"deliveries_paused", "endpoint", severity::warning, "MillraceDeliveriesPaused"},
    // An endpoint cannot read from its system, or has had a backlog for a long time.
    {"input_failing", "endpoint", severity::fault, "MillraceInputFailing"},
    // An input has rejected or long-waiting records, or a subscription has set messages aside.
    {"records_kept", "endpoint", severity::fault, "MillraceRecordsKept"},
    // An event feed cannot write to its receiver.
    {"feed_failing", "endpoint", severity::fault, "MillraceFeedFailing"},
    // An event feed is far behind its plant.
    {"feed_lagging", "endpoint", severity::warning, "MillraceFeedFailing"},
    // Retention removed events before a feed had sent them.
    {"feed_gap", "endpoint", severity::fault, "MillraceFeedGap"},
    // A node lacks a secret that an endpoint needs.
    {"secret_missing", "endpoint", severity::fault, "MillraceSecretInconsistent"},
    // The nodes of a plant have different values for an endpoint's secret.
    {"secret_differs", "endpoint", severity::fault, "MillraceSecretInconsistent"},
    // A node cannot decrypt a secret or the rotated CA.
    {"key_missing", "credential", severity::fault, "MillraceSecretInconsistent"},
    // An endpoint is missing, differs between nodes, has unusable settings or failed its test.
    {"endpoint_misconfigured", "endpoint", severity::fault, "MillraceMisconfigured"},
    // Deliveries were rejected or given up, and wait for an operator.
    {"dead_letters", "deadletter", severity::fault, "MillraceDeadLetters"},
    // A system has accepted messages, and has not reported their results in time.
    {"result_overdue", "endpoint", severity::fault, "MillraceResultOverdue"},
    // An external system rejected a hold, or it is not enforced after `hold.enforce_timeout_s`.
    {"hold_unenforced", "hold", severity::fault, "MillraceHoldOverdue"},
    // A hold has waited a minute without a delivery attempt.
    {"hold_waiting", "hold", severity::fault, "MillraceHoldOverdue"},
    // A system may still block stock that has been released.
    {"release_unconfirmed", "hold", severity::fault, "MillraceReleaseUnconfirmed"},
    // A system that had a hold is no longer connected or compared.
    {"hold_unproven", "hold", severity::fault, "MillraceHoldInDoubt"},
    // A hold has doubts, so it may not reach all affected stock.
    {"hold_in_doubt", "hold", severity::warning, "MillraceHoldInDoubt"},
    // A failover lost acknowledged commands, and they are not resolved yet.
    {"conflicts_open", "conflict", severity::fault, "MillraceConflictsOpen"},
    // A restore or a failover may have lost holds and movements, and nobody has closed that gap.
    {"gap_open", "conflict", severity::fault, "MillraceGapOpen"},
    // A plant's time zone is unknown, so its dates use UTC.
    {"time_zone_unknown", "configuration", severity::fault, "MillraceMisconfigured"},
    // A node's certificate or the cluster's CA has expired.
    {"certificate_expired", "credential", severity::fault, "MillraceCertificateExpiring"},
    // A node's certificate or the cluster's CA expires soon.
    {"certificate_expiring", "credential", severity::warning, "MillraceCertificateExpiring"},
    // A client's token expires soon, or has expired.
    {"token_expiring", "credential", severity::warning, "MillraceTokenExpiring"},
    // No backup of a plant is on record.
    {"backup_missing", "backup", severity::warning, "MillraceBackupOverdue"},
    // A plant's last backup is too old, or its voters or the CA have changed since.
    {"backup_old", "backup", severity::warning, "MillraceBackupOverdue"},
    // The last scheduled backup failed, or no running node has the schedule any more.
    {"backup_failing", "backup", severity::warning, "MillraceBackupFailing"},
    // A check's request failed, or its result is not known yet.
    {"unchecked", "unchecked", severity::fault, "MillraceChecksFailing"},
});

/// A row of the table, written as its code. A code that the table lacks does not compile.
class finding_code {
 public:
  consteval finding_code(const char* code) {  // NOLINT: a literal names a row
    while (finding_types.at(row_).code != code) ++row_;
  }
  /// For a code in a response; nothing if this version does not have it.
  [[nodiscard]] static std::optional<finding_code> parse(std::string_view code) {
    finding_code out("unchecked");
    for (out.row_ = 0; out.row_ < finding_types.size(); ++out.row_)
      if (out->code == code) return out;
    return std::nullopt;
  }
  const finding_type* operator->() const { return &finding_types[row_]; }
  bool operator==(const finding_code&) const = default;

 private:
  std::size_t row_ = 0;
};

}  // namespace millrace::health
