// How an actor writes to its plant's log of discarded reports. Below feature level 6 there is none.
#pragma once

#include "actors/common/by_whom.hpp"
#include "actors/common/row_keys.hpp"
#include "cluster/feature_level.hpp"
#include "schemas/quality/discard_log_kind.hpp"

namespace millrace::actors::discards {

using entry = millrace::discard_log::EntryT;
using source = millrace::discard_log::Source;
inline constexpr std::string_view log_id = "all";
/// For an actor whose parked reversal may wait for the log to have its report.
inline constexpr std::string_view logged_tag = "discard_logged";

[[nodiscard]] inline std::string row_key(source from, std::string_view subject,
                                         std::string_view report) {
  return key_of(EnumNameSource(from), subject, report);
}

/// `line` is any table with a lot, a quantity and its unit.
template <class Line>
[[nodiscard]] entry entry_of(source from, std::string_view subject, const std::string& report,
                             const Line& line, std::string_view code) {
  entry out;
  out.source = from;
  out.subject = subject;
  out.report = report;
  out.batch = line.batch;
  out.quantity = line.quantity;
  out.unit = line.unit;
  out.code = code;
  if constexpr (requires { line.material; }) out.material = line.material;
  if constexpr (requires { line.serials; }) out.serials = line.serials;
  if constexpr (requires { line.output_batch; }) out.output = line.output_batch;
  if constexpr (requires { line.item; }) out.item = line.item;
  return out;
}

/// The entries belong to one report. With a `tag`, the log responds once it has them.
template <class Schema>
void record(decision<Schema>& d, const context& ctx, std::vector<entry> entries,
            std::string_view tag = {}) {
  if (entries.empty() || !in_force(ctx, feature::discarded_reports)) return;
  millrace::discard_log::RecordT command;
  command.entries = std::move(entries);
  for (auto& one : command.entries) one.discarded_at = ctx.now();
  d.template ask<millrace::discard_log::schema>(log_id, command, tag, Lane::hold);
}

/// Whether the log has that report of the deciding actor.
[[nodiscard]] inline bool is_logged(context& ctx, source from, std::string_view report) {
  return in_force(ctx, feature::discarded_reports) &&
         ctx.look_up_row<millrace::discard_log::schema, millrace::discard_log::ReportRowT>(
             log_id, "reports", row_key(from, ctx.id(), report));
}

/// Takes back a report of the deciding actor, or its lines with that item and lot.
template <class Schema>
void reverse(decision<Schema>& d, context& ctx, source from, const std::string& report,
             const std::string& reason, const std::string& item = {},
             const std::string& batch = {}) {
  if (!in_force(ctx, feature::discarded_reports)) return;
  millrace::discard_log::ReverseT command;
  command.source = from;
  command.subject = ctx.id();
  command.report = report;
  command.item = item;
  command.batch = batch;
  command.reason = reason;
  command.by = by_whom(ctx);
  d.template tell<millrace::discard_log::schema>(log_id, command, Lane::hold);
}

}  // namespace millrace::actors::discards
