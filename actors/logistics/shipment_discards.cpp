// Departures whose exception was discarded. The goods may have left all the same, so the plant's
// discard log keeps the report until it is reversed.
#include <algorithm>
#include <set>

#include "actors/common/discards.hpp"
#include "actors/logistics/shipment_parts.hpp"

namespace millrace::actors::shipments {
namespace {

template <class Line>
discards::entry discarded_line(const step& s, const std::string& report, const Line& line,
                               const std::string& customer, std::string_view code) {
  auto out = discards::entry_of(discards::source::shipment, s.ctx.id(), report, line, code);
  out.customer = customer.empty() ? s.next.customer : customer;
  out.departures = static_cast<std::uint32_t>(s.next.departures.size());
  if (const auto* item = find_item(s.next, out.item); item != nullptr && out.material.empty())
    out.material = item->material;
  return out;
}

}  // namespace

void log_discarded_departure(step& s, std::uint32_t number, std::string_view code) {
  const auto& gone = s.next.departures[number];
  auto entry = discarded_line(s, gone.report, gone, gone.customer, code);
  entry.forwarded = true;
  entry.position = number;
  entry.reported_at = gone.occurred_at;
  discards::record(s.d, s.ctx, {std::move(entry)});
}

made log_discarded_report(step& s, goods::ReportDepartureT c) {
  if (c.lines.empty() && c.handling_units.empty())
    c.lines = allocated_lines(s.next, c.occurred_at, time_bounds_of(s.ctx));
  if (c.lines.empty()) c.lines.emplace_back();  // it may have taken any lot
  std::vector<discards::entry> entries;
  entries.reserve(c.lines.size());
  for (const auto& line : c.lines)
    entries.push_back(discarded_line(s, c.report, line, c.customer, s.ctx.parked_as()));
  discards::record(s.d, s.ctx, std::move(entries));
  return s.done();
}

bool reverse_discarded(step& s, const goods::ReverseT& c) {
  if (!in_force(s.ctx, feature::discarded_reports)) return false;
  std::set<std::string> reports;
  for (const auto& one : s.next.departures)
    if (one.status == DepartureStatus::refused && !is_echo(one) && is_selected(c, one))
      reports.insert(one.report);
  const auto named = c.report.empty() ? std::string(discarded_ship_report) : c.report;
  if (std::ranges::count(s.next.departures, named, &goods::DepartureT::report) == 0 &&
      discards::is_logged(s.ctx, discards::source::shipment, named))
    reports.insert(named);
  for (const auto& report : reports)
    discards::reverse(s.d, s.ctx, discards::source::shipment, report, c.reason, c.item, c.batch);
  return !reports.empty();
}

}  // namespace millrace::actors::shipments
