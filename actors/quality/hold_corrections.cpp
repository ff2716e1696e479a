// A withdrawn departure loses its row, so no reader of the escapes needs to know about corrections.
#include "actors/quality/hold_corrections.hpp"

#include <algorithm>

namespace millrace::actors::holds {
namespace {

constexpr std::string_view imported_escapes = "imported_escapes";

std::string imported_escape_key(const process::EscapeT& one) {
  return key_of(one.plant, one.batch, one.report);
}

bool is_same_departure(const process::EscapeT& listed, const process::EscapeT& gone) {
  const auto facts = [](const process::EscapeT& e) {
    return std::tie(e.plant, e.batch, e.shipment, e.item, e.customer, e.quantity, e.at);
  };
  return facts(listed) == facts(gone) && (!listed.identified || listed.report == gone.report);
}

/// 0 if the hold does not list it. Rows from below feature level 6 have no index, and come first.
std::uint32_t number_of_escape(step& s, const process::EscapeT& gone) {
  constexpr std::size_t page = 100;
  if (const auto row =
          s.ctx.row<process::ImportedEscapeRowT>(imported_escapes, imported_escape_key(gone)))
    return row->number;
  for (std::string after;;) {
    const auto found = s.ctx.rows<process::EscapeRowT>("escaped", {}, after, page);
    for (const auto& [key, row] : found)
      if (is_same_departure(*row.escape, gone)) return static_cast<std::uint32_t>(std::stoul(key));
    if (found.size() < page || found.back().second.escape->identified) return 0;
    after = found.back().first;
  }
}

}  // namespace

bool lists_imported(step& s, const process::EscapeT& escape) {
  return escape.imported && s.ctx.has_row(imported_escapes, imported_escape_key(escape));
}

void take_corrections(step& s, const process::ExtendT& c, const std::string& plant) {
  process::HistoryCorrectedT event;
  for (auto gone : c.withdrawn) {
    gone.plant = plant;
    if (const auto number = number_of_escape(s, gone); number != 0) {
      event.numbers.push_back(number);
      event.withdrawn.push_back(std::move(gone));
    }
  }
  if (c.corrected && s.lots.number_of(plant, c.batch) != 0) {
    event.corrected = std::make_unique<process::MemberT>(*c.corrected);
    event.corrected->plant = plant;
    event.corrected->batch = c.batch;
  }
  if (event.corrected || !event.numbers.empty()) s.emit(std::move(event));
}

void apply_correction(process::StateT& state, const process::HistoryCorrectedT& e, rows& lots) {
  for (const auto& gone : e.withdrawn) {
    --state.escapes;
    ++state.escapes_withdrawn;
    const auto shown = std::ranges::find_if(
        state.escaped, [&](const auto& one) { return is_same_departure(one, gone); });
    if (shown != state.escaped.end()) state.escaped.erase(shown);
  }
  if (!e.corrected) return;
  lot_change held(state, lots, e.corrected->plant, e.corrected->batch);
  held.member().material = e.corrected->material;
  held.member().unit = e.corrected->unit;
  held.member().quantity = e.corrected->quantity;
}

void index_imported_escapes(const process::StateT& state, const process::EventUnion& event,
                            evolution& evo) {
  if (const auto* e = event.AsEscaped()) {
    process::ImportedEscapeRowT row;
    row.number =
        state.escapes + state.escapes_withdrawn - static_cast<std::uint32_t>(e->escaped.size());
    for (const auto& one : e->escaped) {
      ++row.number;
      if (one.imported) evo.put_row(imported_escapes, imported_escape_key(one), row);
    }
  }
  if (const auto* e = event.AsHistoryCorrected()) {
    for (const auto number : e->numbers) evo.erase_row("escaped", number_key(number));
    for (const auto& one : e->withdrawn) evo.erase_row(imported_escapes, imported_escape_key(one));
  }
}

}  // namespace millrace::actors::holds
