// The cursor is read from the ledger before each poll and moved by compare-and-set, so a deposed
// leader cannot move it back. An idle input writes nothing.
#include "nodes/services/endpoints/input_poller.hpp"

#include <spdlog/spdlog.h>

namespace millrace::endpoints {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds poll_interval_default{1'000};
constexpr milliseconds poll_backoff_min{250};  // doubles five times
constexpr milliseconds failure_report_interval{60'000};
constexpr milliseconds retry_pause_min{500}, retry_pause_max{30'000};
constexpr int retry_pause_factor = 10;  // retries take about a tenth of the time at most
constexpr std::uint32_t retries_between_polls = 200;

connectors::record_outcome poll_outcome(const record_report& report) {
  using enum connectors::record_status;
  switch (report.status) {
    case endpoint_input::Status::committed:
      return {committed, report.reason};
    case endpoint_input::Status::duplicate:
      return {duplicate, report.reason};
    case endpoint_input::Status::filtered:
      return {filtered, report.reason};
    case endpoint_input::Status::waiting:
      return {waiting, report.reason};
    case endpoint_input::Status::rejected:
    case endpoint_input::Status::discarded:
    case endpoint_input::Status::none:
      break;
  }
  return {rejected, report.reason};
}

std::string page_digest(const connectors::input_page& page) {
  std::string all = page.cursor;
  for (const auto& one : page.records) all += one.key + one.source + short_digest(one.content);
  return short_digest(all);
}

}  // namespace

input_poller::input_poller(input_environment& shared, std::string plant,
                           endpoint_set::EndpointT endpoint, std::function<bool()> leading)
    : shared_(shared),
      plant_(std::move(plant)),
      endpoint_(std::move(endpoint)),
      leading_(std::move(leading)),
      ledger_(shared.engine, plant_, endpoint_.definition->name) {
  task_.start([this] { return step(); });
}

milliseconds input_poller::step() {
  if (!leading_()) return retry_pause_min;
  const auto state = ledger_.state(consistency::linearizable);
  if (!state || !is_current()) return retry_pause_min;
  if (state->waiting > 0 && steady::now() >= next_retry_) retry_waiting();
  if (steady::now() >= next_poll_) after_poll(poll(*state), state->failure);
  const auto next = state->waiting > 0 ? std::min(next_poll_, next_retry_) : next_poll_;
  return std::clamp(std::chrono::ceil<milliseconds>(next - steady::now()), milliseconds(0),
                    retry_pause_min);
}

/// False once the endpoint is updated or removed, before the service has stopped this poller.
bool input_poller::is_current() {
  if (endpoint_.revision == 0) return true;  // built in
  const auto set = shared_.engine.state<endpoint_set::StateT>(set_address(plant_));
  const auto* stored = set ? bindings::named(*set, endpoint_.definition->name) : nullptr;
  return stored != nullptr && stored->revision == endpoint_.revision;
}

result<void> input_poller::reopen_if_needed() {
  const auto now = shared_.factory.resolve(plant_, *endpoint_.definition);
  if (!now) return now.error();
  if (processor_ && processor_->resolved().secrets == now->secrets) return {};
  auto opened = record_processor::open(shared_, plant_, *endpoint_.definition);
  if (!opened) return opened.error();
  processor_ = std::move(*opened);
  return {};
}

result<bool> input_poller::poll(const endpoint_input::StateT& state) {
  if (const auto opened = reopen_if_needed(); !opened) return opened.error();
  const auto cursor = state.cursor_epoch == endpoint_.cursor_epoch ? state.cursor : std::string();
  const auto page = processor_->input().poll(cursor);
  if (!page) return page.error();
  // A source that is read with an overlap repeats its last page until something changes.
  auto digest = page_digest(*page);
  const bool fresh = digest != last_page_;
  // A source without a cursor is read again at once, to tell a repeat from a second arrival.
  const bool confirm = page->cursor == cursor && last_outcomes_.empty() && !page->records.empty();
  if (fresh) {
    const auto reports = processor_->take_polled(page->records);
    if (!reports) return reports.error();
    last_page_ = std::move(digest);
    last_outcomes_.clear();
    for (const auto& report : *reports) last_outcomes_.push_back(poll_outcome(report));
  }
  if (page->cursor != cursor) {
    const auto moved =
        ledger_.move_cursor(page->cursor, endpoint_.cursor_epoch, state.cursor_version);
    if (!moved) return moved.error();
  }
  if (const auto acknowledged = processor_->input().acknowledge(*page, last_outcomes_);
      !acknowledged)
    return acknowledged.error();
  return page->more || (fresh && confirm);
}

void input_poller::after_poll(const result<bool>& polled, const std::string& reported_failure) {
  const auto now = steady::now();
  const auto& name = endpoint_.definition->name;
  if (polled) {
    const milliseconds set(processor_->resolved().context.settings.integer("poll_interval_ms"));
    next_poll_ = *polled ? now : now + (set.count() > 0 ? set : poll_interval_default);
    failures_ = 0;
    if (!reported_failure.empty() && ledger_.report_failure({}))
      spdlog::info("plant={} endpoint={} input works again", plant_, name);
    return;
  }
  next_poll_ = now + poll_backoff_min * (1 << std::min(failures_++, 5u));
  auto failure = polled.error().code + ": " + describe_error(polled.error());
  failure = display_text(processor_ ? processor_->resolved().redact(failure) : failure);
  const bool due = reported_failure.empty() || now >= next_failure_report_;
  if (!due || failure == reported_failure || !leading_()) return;
  if (!ledger_.report_failure(failure)) return;
  spdlog::warn("plant={} endpoint={} input fails: {}", plant_, name, failure);
  next_failure_report_ = now + failure_report_interval;
}

void input_poller::retry_waiting() {
  const auto started = steady::now();
  next_retry_ = started + retry_pause_min;
  const auto page = ledger_.list(retry_after_, retries_between_polls);
  if (!page) return;
  std::unique_ptr<record_processor> retrier;
  input_options opened_with;
  for (const auto& kept : *page) {
    if (!kept.waiting || !leading_()) continue;
    if (auto wanted = options_of(kept, run_mode::probe); !retrier || wanted != opened_with) {
      auto opened = record_processor::open(shared_, plant_, *endpoint_.definition, wanted);
      if (!opened) continue;
      retrier = std::move(*opened);
      opened_with = std::move(wanted);
    }
    const auto before = steady::now();
    const auto reports = retrier->retry(kept);
    if (!reports || (!reports->empty() && reports->front().number != 0))
      retry_time_ += steady::now() - before;  // only futile work slows the next pass down
  }
  const bool more = page->size() == retries_between_polls;
  retry_after_ = more ? page->back().number : 0;
  next_retry_ = steady::now();
  if (!more)
    next_retry_ += std::clamp<steady::duration>(std::exchange(retry_time_, {}) * retry_pause_factor,
                                                retry_pause_min, retry_pause_max);
}

}  // namespace millrace::endpoints
