// Several orders can fill one lot, so no link may close the gaps of two of them. A connector's link
// names its order. A person's link names none, and goes to the orders in turn.
#include "nodes/gateway/domain/suspect_outputs.hpp"

#include <algorithm>

#include "actors/inventory/made_from.hpp"
#include "nodes/adapters/kit/erp_link_names.hpp"

namespace millrace::gateway {
namespace {

using connectors::input_origin;

struct made_from_link {
  batch::LinkT link;
  std::optional<connectors::erp_link_name> name;
  std::map<std::string, decimal> spent = {};  // of a link without a name, by recalled material
};

struct output_evidence {
  std::set<std::string> explained;  // materials
  std::vector<made_from_link> links;
};

bool supplies(const batch::LinkT& link, const actors::unreported_input& gap) {
  return link.unit == gap.unit && gap.materials.contains(link.material);
}

/// A report of the MES that was linked before it was posted is linked again afterwards. So for each
/// input lot, only the larger of the two sums counts.
decimal linked_for_order(const suspect_output& one, const output_evidence& lot) {
  const auto order = connectors::order_in_link(one.order_id);
  std::map<std::string, std::pair<decimal, decimal>> by_input;  // in the ERP, and unposted
  for (const auto& entry : lot.links) {
    if (!entry.name || entry.name->order != order || !supplies(entry.link, one.gap)) continue;
    if (!one.booked_in_erp && entry.name->origin != input_origin::user) continue;
    auto& sums = by_input[entry.link.batch];
    (entry.name->origin == input_origin::unposted ? sums.second : sums.first) +=
        entry.link.quantity;
  }
  decimal sum;
  for (const auto& entry : by_input) sum += std::max(entry.second.first, entry.second.second);
  return sum;
}

/// Takes the links off the gap. False if the lot is cleared.
bool stays_suspect(suspect_output& one, output_evidence& lot) {
  if (lot.explained.contains(one.material_id)) return false;
  auto& lacking = one.gap.quantity;
  lacking -= linked_for_order(one, lot);
  for (auto& entry : lot.links) {
    if (entry.name || lacking <= one.tolerated || !supplies(entry.link, one.gap)) continue;
    auto& spent = entry.spent[one.material_id];
    const auto taken = std::min<decimal>(lacking, entry.link.quantity - spent);
    spent += taken;
    lacking -= taken;
  }
  return lacking > one.tolerated;
}

void read_evidence(read_group& reads, const address& where, output_evidence& lot) {
  reads.rows(where, "explanations", {}, [&lot](const row_view& r) {
    lot.explained.insert(unpack_table<batch::ExplanationRowT>(r.row).material);
  });
  reads.rows(where, "genealogy_up", {}, [&lot](const row_view& r) {
    const auto stored = unpack_table<batch::GenealogyUpRowT>(r.row);
    if (stored.link && !stored.removed_at.given() && actors::is_made_from(stored.link->order))
      lot.links.push_back({*stored.link, connectors::erp_link_name::parse(stored.link->report)});
  });
}

}  // namespace

void report_suspect_outputs(read_group& reads, const std::string& plant,
                            std::vector<suspect_output> suspects, std::set<std::string>& gaps,
                            std::function<void()> then) {
  const auto lots = std::make_shared<std::map<std::string, output_evidence>>();
  for (const auto& one : suspects)
    if (const auto [entry, is_new] = lots->try_emplace(one.gap.output); is_new)
      read_evidence(reads, {plant, "batch", one.gap.output}, entry->second);
  reads.run([lots, plant, &gaps, open = std::move(suspects), next = std::move(then)]() mutable {
    for (auto& one : open)
      if (stays_suspect(one, lots->at(one.gap.output)))
        gaps.insert(one.reason.empty()
                        ? actors::reason_for(one.gap, plant, one.order_id, one.material_id)
                        : one.reason);
    next();
  });
}

}  // namespace millrace::gateway
