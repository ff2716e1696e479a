// A run asks the historian for each tagged parameter when its phase or the run ends. Every request
// ends in a window, so missing data is a deviation in the record and never just absent.
#include <algorithm>

#include "actors/production/batch_run_parts.hpp"
#include "cluster/base/sha256.hpp"

namespace millrace::actors::run_parts {
namespace {

constexpr std::string_view window_tag = "window~";
/// A historian may round the times of a request.
constexpr std::int64_t window_rounding_ms = 1'000;

/// A run that has asked once keeps asking, so that removing the historian cannot release its lots.
bool uses_historian(const br::StateT& state, const context& ctx) {
  const auto was_asked = [](const auto& one) { return one.history != br::History::none; };
  return in_force(ctx, feature::stock_facts) &&
         (ctx.bound(System::historian) || std::ranges::any_of(state.parameters, was_asked));
}

const br::PhaseStateT* phase_of(const br::StateT& state, const br::ParameterStateT& parameter) {
  const auto found = std::ranges::find(state.phases, parameter.phase, &br::PhaseStateT::phase);
  return found == state.phases.end() ? nullptr : &*found;
}

/// Without a usable start of its phase, a parameter is checked from the start of the run.
void request_window(made& d, const br::StateT& state, const br::ParameterStateT& parameter,
                    timestamp to, context& ctx) {
  const auto* phase = phase_of(state, parameter);
  const bool has_start = phase != nullptr && phase->started.given() && phase->started < to;
  timestamp from = has_start ? phase->started : state.started_at;
  if (!from.given()) return;                        // the end of the run asks for it
  if (parameter.history == br::History::awaited) {  // this request replaces that one
    from = std::min<timestamp>(from, parameter.window_from);
    to = std::max<timestamp>(to, parameter.window_to);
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
  request.from = event.from = std::min(from, to);
  request.to = event.to = to;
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

}  // namespace

void request_phase_windows(made& d, const br::StateT& state, const std::string& phase,
                           timestamp ended, context& ctx) {
  if (!uses_historian(state, ctx)) return;
  for (const auto& one : state.parameters)
    if (!one.tag.empty() && one.phase == phase && ended != one.window_to)
      request_window(d, state, one, ended, ctx);
}

void request_run_windows(made& d, const br::StateT& state, timestamp ended, context& ctx) {
  if (!uses_historian(state, ctx)) return;
  for (const auto& one : state.parameters) {
    const auto* phase = phase_of(state, one);
    const bool is_open = phase != nullptr && phase->status == br::PhaseStatus::running;
    const bool has_end = phase != nullptr && !is_open && phase->ended > state.started_at;
    if (!one.tag.empty() && (one.history == br::History::none || is_open))
      request_window(d, state, one, has_end ? phase->ended : ended, ctx);
  }
  // The record cannot close while a window is awaited, so the release must not wait for that.
  if (std::ranges::any_of(state.parameters, [](const auto& one) { return !one.tag.empty(); }))
    tell_releases(d, state, ctx);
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
