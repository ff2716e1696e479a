// Every row of the finding table has a series, so that a query can tell "none" from "not checked".
#include "nodes/health/health_metrics.hpp"

#include <prometheus/text_serializer.h>

#include <map>
#include <sstream>

#include "nodes/health/cluster_json.hpp"

namespace millrace::health {
namespace {

using series_labels = std::vector<prometheus::ClientMetric::Label>;

class gauge_set {
 public:
  void start(std::string name, std::string help) {
    families_.push_back({std::move(name), std::move(help), prometheus::MetricType::Gauge, {}});
  }
  void add(series_labels labels, std::int64_t value) {
    auto& series = families_.back().metric.emplace_back();
    std::erase_if(labels, [](const auto& label) { return label.value.empty(); });
    series.label = std::move(labels);
    series.gauge.value = static_cast<double>(value);
  }
  [[nodiscard]] std::string text() const {
    std::ostringstream out;
    prometheus::TextSerializer().Serialize(out, families_);
    return out.str();
  }

 private:
  std::vector<prometheus::MetricFamily> families_;
};

void add_findings(const std::vector<diagnosis>& found, gauge_set& out) {
  out.start("millrace_doctor_findings", "Findings of `millrace cluster doctor` at this node");
  for (const auto& type : finding_types) {
    std::map<std::pair<std::string, std::string>, std::int64_t> counts{{{"", ""}, 0}};
    for (const auto& one : found)
      if (one.type->code == type.code) ++counts[{one.plant, one.node}];
    for (const auto& [where, count] : counts)
      out.add({{"code", std::string(type.code)},
               {"level", type.level == severity::fault ? "fault" : "warning"},
               {"plant", where.first},
               {"node", where.second}},
              count);
  }
}

void add_figures(const json_value& report, const json_value& node, gauge_set& out) {
  const auto number = node.text("node");
  if (const auto* disk = node.find("disk")) {
    out.start("millrace_disk_free_bytes", "Space that the journal can still use");
    out.add({{"node", number}}, integer(*disk, "free_bytes"));
    out.start("millrace_disk_reserve_bytes", "With less free space, the node stores nothing");
    out.add({{"node", number}}, integer(*disk, "reserve_bytes"));
  }
  out.start("millrace_certificate_expiry_timestamp_seconds", "End of a certificate's validity");
  for (const auto& one : items(node, "certificates"))
    out.add({{"node", number}, {"use", one.text("use")}}, seconds_of(one, "expires"));
  out.start("millrace_token_expiry_timestamp_seconds", "Earliest expiry of a client's credential");
  std::int64_t earliest = 0;  // no label for the client, because /metrics may be open
  for (const auto* all : {&items(node, "tokens"), &items(report, "clients")})
    for (const auto& one : *all)
      if (const auto at = seconds_of(one, "expires"); earliest == 0 || at < earliest) earliest = at;
  if (earliest != 0) out.add({}, earliest);
  out.start("millrace_backup_timestamp_seconds", "Time of the last backup that has the plant");
  for (const auto& one : items(report, "backups"))
    out.add({{"plant", one.text("plant")}}, seconds_of(one, "taken"));
}

}  // namespace

std::string metrics_of(const examination& exam, std::uint64_t self) {
  gauge_set out;
  add_findings(exam.findings(), out);
  out.start("millrace_feed_lag_seconds", "Age of the oldest event that a feed has not sent");
  for (const auto& one : exam.feeds())
    if (const auto* lag = one.at("/feed/lag_ms"))
      out.add({{"plant", one.text("plant")}, {"endpoint", one.text("name")}},
              lag->integer() / 1000);
  if (const auto* node = item_with(items(exam.report(), "nodes"), "node", std::to_string(self)))
    add_figures(exam.report(), *node, out);
  return out.text();
}

}  // namespace millrace::health
