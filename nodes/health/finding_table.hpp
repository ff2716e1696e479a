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

inline constexpr auto finding_types = std::to_array<finding_type>({
    {"redundancy", "cluster", severity::fault, "MillraceRedundancyLost"},
    {"nodes_partitioned", "cluster", severity::fault, "MillraceNodesPartitioned"},
    {"link_slow", "cluster", severity::warning, "MillraceLinkSlow"},
    {"upgrade_unfinished", "cluster", severity::fault, "MillraceUpgradeUnfinished"},
    {"replica_stalled", "cluster", severity::fault, "MillraceReplicaStalled"},
    {"replica_left_over", "cluster", severity::fault, "MillraceReplicaStalled"},
    {"replica_differs", "cluster", severity::fault, "MillraceReplicasDiffer"},
    {"leader_fenced", "cluster", severity::fault, "MillracePlantUnavailable"},
    {"move_unfinished", "cluster", severity::fault, "MillraceMoveStalled"},
    {"failover_incomplete", "cluster", severity::fault, "MillraceStandbyMissing"},
    {"standby_missing", "cluster", severity::warning, "MillraceStandbyMissing"},
    {"damage", "storage", severity::fault, "MillraceReplicaDamaged"},
    {"disk_reserve", "storage", severity::fault, "MillraceDiskFull"},
    {"disk_low", "storage", severity::warning, "MillraceDiskLow"},
    {"plant_quarantined", "supervision", severity::fault, "MillracePlantQuarantined"},
    {"actors_quarantined", "supervision", severity::fault, "MillraceActorsQuarantined"},
    {"deliveries_failing", "endpoint", severity::fault, "MillraceEndpointFailing"},
    {"deliveries_paused", "endpoint", severity::warning, "MillraceDeliveriesPaused"},
    {"input_failing", "endpoint", severity::fault, "MillraceInputFailing"},
    {"records_kept", "endpoint", severity::fault, "MillraceRecordsKept"},
    {"feed_failing", "endpoint", severity::fault, "MillraceFeedFailing"},
    {"feed_lagging", "endpoint", severity::warning, "MillraceFeedFailing"},
    {"feed_gap", "endpoint", severity::fault, "MillraceFeedGap"},
    {"secret_missing", "endpoint", severity::fault, "MillraceSecretInconsistent"},
    {"secret_differs", "endpoint", severity::fault, "MillraceSecretInconsistent"},
    {"key_missing", "credential", severity::fault, "MillraceSecretInconsistent"},
    {"endpoint_misconfigured", "endpoint", severity::fault, "MillraceMisconfigured"},
    {"dead_letters", "deadletter", severity::fault, "MillraceDeadLetters"},
    {"hold_unenforced", "hold", severity::fault, "MillraceHoldOverdue"},
    {"release_unconfirmed", "hold", severity::fault, "MillraceReleaseUnconfirmed"},
    {"hold_unproven", "hold", severity::fault, "MillraceHoldInDoubt"},
    {"hold_in_doubt", "hold", severity::warning, "MillraceHoldInDoubt"},
    {"conflicts_open", "conflict", severity::fault, "MillraceConflictsOpen"},
    {"time_zone_unknown", "configuration", severity::fault, "MillraceMisconfigured"},
    {"certificate_expired", "credential", severity::fault, "MillraceCertificateExpiring"},
    {"certificate_expiring", "credential", severity::warning, "MillraceCertificateExpiring"},
    {"token_expiring", "credential", severity::warning, "MillraceTokenExpiring"},
    {"backup_missing", "backup", severity::warning, "MillraceBackupOverdue"},
    {"backup_old", "backup", severity::warning, "MillraceBackupOverdue"},
    {"backup_failing", "backup", severity::warning, "MillraceBackupFailing"},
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
