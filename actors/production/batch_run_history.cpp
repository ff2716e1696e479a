// A run asks the historian for each tagged parameter when its phase or the run ends. Every request
// ends in a window, so missing data is a deviation in the record and never just absent.
// A parameter's last request covers all time that was ever reported for its phase or run.
#include <algorithm>
#include <charconv>
#include <map>

#include "actors/production/batch_run_parts.hpp"
#include "cluster/base/sha256.hpp"

namespace millrace::actors::run_parts {
namespace {

constexpr std::string_view window_tag = "window~";
/// In the rows `reports`, before the number of a record entry. The index is complete up to its last
/// row.
constexpr std::string_view time_index = "time~";
/// A historian may round the times of a request.
constexpr std::int64_t window_rounding_ms = 1'000;

/// A run that has asked once keeps asking, so that removing the historian cannot release its lots.
bool uses_historian(const br::StateT& state, const context& ctx) {
  const auto was_asked = [](const auto& one) { return one.history != br::History::none; };
  return in_force(ctx, feature::stock_facts) &&
         (ctx.bound(System::historian) || std::ranges::any_of(state.parameters, was_asked));
}

/// The earliest and the latest of some times. Neither is given while there are none.
struct time_span {
  timestamp from = {}, to = {};

  void add(timestamp at) {
    if (!at.given()) return;
    from = from.given() ? std::min(from, at) : at;
    to = to.given() ? std::max(to, at) : at;
  }
  [[nodiscard]] time_span with(time_span other) const {
    other.add(from);
    other.add(to);
    return other;
  }
  bool operator==(const time_span&) const = default;
};

/// What was reported of a phase or a run. Every report that is no end counts as a start.
struct reported_times {
  time_span starts = {}, ends = {};
  std::string status = {};  // reported last

  /// A repeat without a time of its own says nothing new.
  void add(std::string_view next, timestamp at, bool has_own_time) {
    if (next == "waiting" || (next == status && !has_own_time)) return;
    status = next;
    const bool is_end =
        next == "completed" || next == "complete" || next == "stopped" || next == "aborted";
    (is_end ? ends : starts).add(at);
  }
  [[nodiscard]] time_span all() const { return starts.with(ends); }
  [[nodiscard]] bool has_start() const { return starts.from.given() && starts.from < ends.from; }
  [[nodiscard]] bool has_end() const {
    return ends.to.given() && starts.to <= ends.to && status != "running";
  }
};

struct run_times {
  reported_times run;
  std::map<std::string, reported_times> phases;

  /// The run and its phases as one.
  [[nodiscard]] reported_times whole() const {
    auto out = run;
    for (const auto& [name, one] : phases) {
      out.starts = out.starts.with(one.starts);
      out.ends = out.ends.with(one.ends);
    }
    return out;
  }
};

/// A member of a record entry, if its value needs no escapes.
std::string_view entry_member(std::string_view json, const std::string& name) {
  const auto key = '"' + name + "\":\"";
  const auto found = json.find(key);
  if (found == std::string_view::npos) return {};
  json.remove_prefix(found + key.size());
  return json.substr(0, json.find('"'));
}

bool is_entry_of_phase(std::string_view json, const std::string& phase) {
  const auto only_phase = record_entry({}, {}).text("phase", phase).json();
  return json.find(only_phase.substr(1, only_phase.size() - 2)) != std::string_view::npos;
}

bool has_reported_time(const std::optional<br::EntryRowT>& row) {
  const auto what = row ? entry_member(row->json, "entry") : std::string_view();
  return what == "state" || what == "phase";
}

/// The numbers of the indexed entries, and of all later ones.
std::vector<std::uint32_t> entries_to_read(const br::StateT& state, context& ctx) {
  std::vector<std::uint32_t> out;
  for (const auto& [key, row] : ctx.scan_rows("reports", time_index, {}, state.entries))
    std::from_chars(key.data() + time_index.size(), key.data() + key.size(), out.emplace_back());
  for (auto number = out.empty() ? 1 : out.back() + 1; number <= state.entries; ++number)
    out.push_back(number);
  return out;
}

/// The state keeps one start and one end of each phase. Only the record has every reported time.
run_times recorded_times(const br::StateT& state, context& ctx) {
  run_times out;
  for (const auto number : entries_to_read(state, ctx)) {
    const auto row = ctx.row<br::EntryRowT>("record", number_key(number));
    if (!has_reported_time(row)) continue;
    const auto text = entry_member(row->json, "at");
    const auto at = timestamp::parse(text);
    if (!at) continue;
    const bool has_own_time = text != entry_member(row->json, "recorded_at");
    if (entry_member(row->json, "entry") == "state") {
      out.run.add(entry_member(row->json, "to"), *at, true);
      continue;
    }
    for (const auto& one : state.phases)
      if (is_entry_of_phase(row->json, one.phase))
        out.phases[one.phase].add(entry_member(row->json, "status"), *at, has_own_time);
  }
  return out;
}

/// Where a phase has no usable start or end, that of the run counts. Nothing if that is not known
/// before the run is over.
std::optional<time_span> span_to_check(const run_times& times, const std::string& phase,
                                       bool is_run_over) {
  const auto whole = is_run_over ? std::optional(times.whole().all()) : std::nullopt;
  const auto found = times.phases.find(phase);
  if (found == times.phases.end() || !found->second.all().to.given()) return whole;
  const auto& own = found->second;
  auto out = own.all();
  const bool starts_with_run = own.ends.from.given() && !own.has_start();
  const auto start = starts_with_run ? times.run.all().from : own.starts.from;
  out.add(start);
  if (own.has_end() && start.given() && start < own.ends.to) return out;
  if (!whole) return std::nullopt;
  out.add(whole->to);
  return out;
}

/// The request includes the previous one, which it may replace. None is made if that has it all.
void request_window(made& d, const br::ParameterStateT& parameter, time_span span, context& ctx) {
  if (parameter.history != br::History::none) {
    const time_span asked{parameter.window_from, parameter.window_to};
    span = span.with(asked);
    if (span == asked) return;
  }
  br::WindowRequestedT event;
  event.report = "history-" + std::to_string(ctx.sequence() + d.events.size() + 1);
  while (ctx.has_row("reports", std::string(window_tag) + event.report))
    event.report += 'a';  // a client has used the id
  event.parameter = parameter.parameter;
  event.phase = parameter.phase;
  br::WindowRequestT request;
  request.run = ctx.id();
  request.report = event.report;
  request.tag = parameter.tag;
  request.parameter = parameter.parameter;
  request.phase = parameter.phase;
  request.from = event.from = span.from;
  request.to = event.to = span.to;
  request.lower = copy(parameter.lower);
  request.upper = copy(parameter.upper);
  request.unit = parameter.unit;
  d.deliver(System::historian, "batch-run/" + request.run + '/' + request.report, request,
            std::string(window_tag) + request.report);
  d.emit(std::move(event));
}

/// Why a window cannot stand for the time that was requested; empty if it can.
std::string window_shortfall(const br::RecordWindowT& window, const br::ParameterStateT& asked) {
  if (asked.window_to <= asked.window_from)
    return "The phase or run does not end after its start, so " + window.tag + " was not checked";
  if (window.from > asked.window_from.plus_ms(window_rounding_ms) ||
      window.to < asked.window_to.plus_ms(-window_rounding_ms))
    return "The historian has given only a part of the requested time for " + window.tag;
  return {};
}

/// If a start is the latest time, the true end is unknown, and no window can be shown to reach it.
void report_unknown_end(made& d, const run_times& times, context& ctx) {
  const auto known = times.run.starts.to > times.run.ends.to ? times.run : times.whole();
  if (known.starts.to <= known.ends.to) return;
  br::DeviationFoundT event;
  event.deviation = std::make_unique<br::DeviationT>();
  auto& gap = *event.deviation;
  gap.deviation = std::string(gap_prefix) + "end~" + std::to_string(known.starts.to.micros());
  gap.at = known.starts.to;
  gap.text = "The run or a phase was reported as active at " + known.starts.to.to_string() +
             ", after the last reported end at " + known.ends.to.to_string() +
             ", so the historian's windows may end too early";
  if (!ctx.has_row("deviations", gap.deviation)) d.emit(std::move(event));
}

bool has_tag(const br::ParameterStateT& parameter) { return !parameter.tag.empty(); }

void request_for_ended_run(made& d, const br::StateT& state, const run_times& times, context& ctx) {
  const auto events_before = d.events.size();
  for (const auto& one : state.parameters)
    if (const auto span = has_tag(one) ? span_to_check(times, one.phase, true) : std::nullopt)
      request_window(d, one, *span, ctx);
  report_unknown_end(d, times, ctx);
  // The record cannot close while a window is awaited, so the release must not wait for that.
  if (!is_over(state.status) || d.events.size() > events_before) tell_releases(d, state, ctx);
}

}  // namespace

void request_phase_windows(made& d, const br::StateT& state, const br::ReportPhaseT& report,
                           timestamp at, context& ctx) {
  const bool is_run_over = is_over(state.status);
  const auto is_affected = [&](const br::ParameterStateT& one) {
    return has_tag(one) && (is_run_over || one.phase == report.phase);
  };
  const bool is_end =
      report.status == br::PhaseStatus::completed || report.status == br::PhaseStatus::stopped;
  if ((!is_end && !is_run_over) || !uses_historian(state, ctx) ||
      std::ranges::none_of(state.parameters, is_affected))
    return;
  auto times = recorded_times(state, ctx);
  times.phases[report.phase].add(br::EnumNamePhaseStatus(report.status), at,
                                 report.occurred_at.given());
  if (is_run_over) return request_for_ended_run(d, state, times, ctx);
  if (const auto span = span_to_check(times, report.phase, false))
    for (const auto& one : state.parameters)
      if (is_affected(one)) request_window(d, one, *span, ctx);
}

void request_run_windows(made& d, const br::StateT& state, br::Status status, timestamp at,
                         context& ctx) {
  if (!is_over(status) || !uses_historian(state, ctx) ||
      std::ranges::none_of(state.parameters, has_tag))
    return;
  auto times = recorded_times(state, ctx);
  times.run.add(br::EnumNameStatus(status), at, true);
  request_for_ended_run(d, state, times, ctx);
}

void index_reported_times(const br::StateT& state, evolution& evo) {
  for (auto number = state.entries; number > 0; --number) {
    if (!has_reported_time(evo.row<br::EntryRowT>("record", number_key(number)))) continue;
    const auto key = std::string(time_index) + number_key(number);
    if (evo.row<br::ReportRowT>("reports", key)) return;
    evo.put_row("reports", key, br::ReportRowT());
  }
}

const br::ParameterStateT* awaiting_window(const br::StateT& state, std::string_view report) {
  const auto found = std::ranges::find_if(state.parameters, [&](const auto& one) {
    return one.history == br::History::awaited && (report.empty() || one.awaited_window == report);
  });
  return found == state.parameters.end() ? nullptr : &*found;
}

std::optional<made> on_window_delivered(const br::StateT& state, const delivered& in,
                                        context& ctx) {
  if (!in.tag.starts_with(window_tag)) return std::nullopt;
  const auto* parameter = awaiting_window(state, in.tag.substr(window_tag.size()));
  if (parameter == nullptr || (in.end != engine::DeliveryEnd::discarded && !in.not_sent))
    return made();
  br::RecordWindowT empty;
  empty.report = parameter->awaited_window;
  empty.tag = parameter->tag;
  empty.from = parameter->window_from;
  empty.to = parameter->window_to;
  empty.sha256 = sha256_hex({});
  empty.source = in.not_sent ? "the request was not sent" : "the request was discarded";
  return record_window(state, empty, ctx);
}

std::optional<br::DeviationT> gap_deviation(const br::RecordWindowT& window,
                                            const br::ParameterStateT* parameter, bool is_awaited) {
  const bool is_empty = is_awaited && (!window.minimum || !window.maximum);
  const auto gaps = std::max<std::size_t>(window.gap_count, window.gaps.size());
  const auto shortfall = is_awaited ? window_shortfall(window, *parameter) : std::string();
  if (gaps == 0 && !is_empty && shortfall.empty()) return std::nullopt;
  br::DeviationT out;
  out.deviation = std::string(gap_prefix) + window.report;
  out.parameter = parameter != nullptr ? parameter->parameter : window.parameter;
  out.phase = parameter != nullptr ? parameter->phase : window.phase;
  out.at = window.to;
  out.text = shortfall.empty() ? "The historian has no good values of " + window.tag : shortfall;
  if (!shortfall.empty() || window.gaps.empty()) return out;
  const auto& first = window.gaps.front();
  out.text += " from " + first.from.to_string() + " to " + first.to.to_string();
  if (!first.reason.empty()) out.text += " (" + first.reason + ')';
  if (gaps > 1) out.text += ", and in " + std::to_string(gaps - 1) + " more periods";
  return out;
}

}  // namespace millrace::actors::run_parts
