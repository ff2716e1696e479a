// The lots are sent the difference between the history before a change and after it. Each command
// can be repeated, and their order is fixed, so another leader continues at the recorded step.
#include <algorithm>

#include "nodes/history/ledger.hpp"
#include "nodes/history/store.hpp"
#include "schemas/errors.hpp"
#include "schemas/inventory/batch_kind.hpp"
#include "schemas/logistics/shipment_kind.hpp"
#include "schemas/masterdata/material_generated.h"

namespace millrace::past {
namespace {

using history_import::Status;

constexpr std::size_t rows_per_command = 200, weight_per_batch = 1'500;
constexpr std::chrono::milliseconds report_interval{500};

/// The commands of a change, in steps: every lot, then every lot's links, which need their outputs
/// to exist, and then the shipments.
class change {
 public:
  change(const ledger& before, const ledger& after, std::string plant_id, const plant_picture& site)
      : before_(before), after_(after), plant_(std::move(plant_id)), site_(site) {
    for (const auto* side : {&before, &after})
      for (const auto& one : side->lots()) lots_.push_back(one.first);
    std::ranges::sort(lots_);
    lots_.erase(std::ranges::unique(lots_).begin(), lots_.end());
    std::map<std::string, bool> shipments;  // whether each one changes
    for (const auto id : lots_) {
      const auto old_rows = before.rows_of(id), rows = after.rows_of(id);
      for (const auto& [key, row] : old_rows)
        if (row.what == batch::PastKind::departure) shipments[row.document] |= !rows.contains(key);
      for (const auto& [key, row] : rows)
        if (row.what == batch::PastKind::departure) {
          shipments[row.document] |= !old_rows.contains(key);
          lines_[row.document].push_back({id, key, row.quantity, row.at, row.partner});
        }
    }
    for (const auto& [id, changes] : shipments)
      if (changes) shipments_.push_back(id);
  }

  [[nodiscard]] std::size_t steps() const { return 2 * lots_.size() + shipments_.size(); }

  /// Returns about how many decisions the commands cause.
  std::size_t add_commands(std::size_t step, std::vector<request>& to) {
    if (step >= 2 * lots_.size()) return add_shipment(shipments_[step - 2 * lots_.size()], to);
    return add_lot(lots_[step % lots_.size()], step >= lots_.size(), to);
  }

 private:
  struct shipped_line {
    std::string_view lot;
    std::string key;
    decimal quantity;
    timestamp at;
    std::string customer;
  };

  std::size_t add_lot(std::string_view id, bool links, std::vector<request>& to) const {
    const auto old_lot = before_.lots().find(id), lot = after_.lots().find(id);
    const bool was_there = old_lot != before_.lots().end(), stays = lot != after_.lots().end();
    batch::RecordPastT command;
    command.material = (stays ? lot : old_lot)->second.material;
    command.past = std::make_unique<batch::PastT>(stays ? lot->second.totals : batch::PastT());
    bool is_due =
        !links && (!was_there || pack_table(old_lot->second.totals) != pack_table(*command.past));
    std::size_t weight = 0;
    const auto send = [&](std::size_t least) {
      const auto rows = command.added.size() + command.withdrawn.size();
      if (rows < least) return;
      to.push_back(
          endpoints::service_request<batch::schema>({plant_, "batch", std::string(id)}, command));
      weight += 1 + rows;
      command.added.clear();
      command.withdrawn.clear();
      is_due = false;
    };
    const auto old_rows = before_.rows_of(id), rows = after_.rows_of(id);
    for (const auto& [key, row] : rows) {
      if ((row.what == batch::PastKind::link) == links && !old_rows.contains(key))
        command.added.push_back(row);
      send(rows_per_command);
    }
    for (const auto& [key, row] : old_rows) {
      if ((row.what == batch::PastKind::link) == links && !rows.contains(key))
        command.withdrawn.push_back(key);
      send(rows_per_command);
    }
    send(is_due ? 0 : 1);
    return weight;
  }

  std::size_t add_shipment(const std::string& id, std::vector<request>& to) {
    shipment::RecordPastT command;
    for (const auto& line : lines_[id]) {
      auto& one = command.departures.emplace_back();
      one.report = line.key;
      one.batch = line.lot;
      one.item = after_.lots().at(line.lot).material;
      one.quantity = one.of_item = line.quantity;
      if (const auto known = site_.materials.find(one.item); known != site_.materials.end())
        one.unit = known->second.base_unit;
      one.customer = line.customer;
      one.occurred_at = line.at;
      one.by = "history";
      one.status = shipment::DepartureStatus::recorded;
    }
    to.push_back(endpoints::service_request<shipment::schema>({plant_, "shipment", id}, command));
    return 1 + command.departures.size();
  }

  const ledger &before_, &after_;
  std::string plant_;
  const plant_picture& site_;
  std::vector<std::string_view> lots_;
  std::vector<std::string> shipments_;
  std::map<std::string, std::vector<shipped_line>> lines_;
};

/// A rejection by the lot or shipment is final, and goes into `failures`. Any other is an error.
result<void> send_batch(endpoints::blocking_engine& engine, std::vector<request> batch,
                        std::vector<std::string>& failures) {
  std::vector<address> targets;
  for (auto& one : batch) {
    one.from.name = "millrace-history";
    targets.push_back(one.to);
  }
  const auto replies = engine.submit_all(std::move(batch));
  if (!replies) return replies.error();
  for (std::size_t i = 0; i < replies->size(); ++i) {
    const auto& [code, detail] = std::tie((*replies)[i].code, (*replies)[i].detail);
    if (code.empty()) continue;
    if (const auto status = http_status(code);
        status == 429 || status == 202 || (status > 500 && code != "actor.quarantined"))
      return error{code, detail};
    failures.push_back(targets[i].to_string() + ": " + code + ". " + detail);
  }
  return {};
}

}  // namespace

result<void> history_store::apply() const {
  const auto known = state();
  if (!known) return known.error();
  if (!actors::history_import::is_changing(*known)) return {};
  auto old_rows = movements_without(*known, Status::adding),
       rows = movements_without(*known, Status::removing);
  if (!old_rows || !rows) return (old_rows ? rows : old_rows).error();
  plant_picture site;
  const auto take = [&](const actor_view& v) {
    site.materials[v.where.id].base_unit = unpack_table<material::StateT>(v.state).base_unit;
  };
  if (auto read = each_actor("material", take); !read) return read;
  const ledger before(std::move(*old_rows), is_opened(*known, Status::adding));
  const ledger after(std::move(*rows), is_opened(*known, Status::removing));
  change commands(before, after, plant_, site);
  history_import::ReportProgressT progress;
  progress.revision = known->revision;
  progress.total = static_cast<std::uint32_t>(commands.steps());
  progress.done = progress.total == known->total ? known->done : 0;
  for (auto report_at = std::chrono::steady_clock::time_point();;) {
    std::vector<request> batch;
    for (std::size_t weight = 0; weight < weight_per_batch && progress.done < progress.total;)
      weight += commands.add_commands(progress.done++, batch);
    if (!batch.empty())
      if (auto sent = send_batch(engine_, std::move(batch), progress.failures); !sent) return sent;
    const auto now = std::chrono::steady_clock::now();
    if (progress.done < progress.total && now < report_at) continue;
    const auto reported = engine_.execute(endpoints::service_request<history_import::schema>(
        actors::history_import::in_plant(plant_), progress));
    if (!reported) return reported.error();
    if (progress.done == progress.total) return {};
    progress.failures.clear();
    report_at = now + report_interval;
  }
}

}  // namespace millrace::past
