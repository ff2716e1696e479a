// A block can seem missing because Millrace has not yet read a movement of the ERP, or the ERP has
// not yet got a posting. So a lapse needs two readings with a complete poll between them.
#include "nodes/services/endpoints/hold_verifier.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "actors/inventory/stock.hpp"
#include "nodes/adapters/mirror/lot_view.hpp"
#include "nodes/common/wall_clock.hpp"
#include "nodes/services/engine/input_ledger.hpp"
#include "nodes/services/engine/next_readable_page.hpp"
#include "schemas/quality/hold_reading.hpp"

namespace millrace::endpoints {
namespace {

constexpr std::size_t lots_per_reading_max = 100;
constexpr std::chrono::milliseconds pause_between_readings{200};
constexpr std::chrono::seconds failure_tolerance{10}, pause_after_failure{15}, overdue_margin{30};
constexpr std::chrono::milliseconds lapsed_pause_max{60'000};
constexpr std::uint32_t hold_rows_per_page = 500, holds_per_page = 200;
constexpr std::uint32_t deliveries_per_lot_max = 100;
constexpr std::size_t lapse_reason_bytes_max = 900;

std::chrono::seconds interval_of(const resolved_endpoint& endpoint) {
  return std::chrono::seconds(endpoint.context.settings.integer("verify_interval_s"));
}

/// The rest connector can read blocks only if its mapping says how.
bool lacks_block_reading(const definition& endpoint) {
  if (endpoint.connector != "rest") return false;
  const auto map = mapping::load(values_of(endpoint).text("mapping"));
  return !map || !(*map)->file().has("read_blocks");
}

/// Whether the system lacks a block that it should have, or has one that it should not.
bool contradicts(const connectors::block_reading& reading, bool is_released) {
  return is_released ? reading.what == connectors::block_reading::finding::surplus
                     : !reading.covers_holds();
}

auto send_report(const resolved_endpoint& endpoint, const char* command, const std::string& hold,
                 const json_value& body, timestamp run_started_at) {
  return endpoint.context.submit({"hold", hold, command, body},
                                 short_digest(hold + body.dump() + run_started_at.to_string()));
}

}  // namespace

bool hold_verifier::applies_to(const definition& endpoint) {
  const auto* protocol = connectors::find_connector(endpoint.connector);
  return protocol != nullptr && endpoint.input && endpoint.output &&
         (endpoint.system == System::erp || endpoint.system == System::mes ||
          endpoint.system == System::wms || endpoint.system == System::qms) &&
         std::ranges::count(protocol->settings, "verify_interval_s", &connectors::setting::name) >
             0 &&
         !lacks_block_reading(endpoint);
}

bool hold_verifier::request(const std::string& hold, steady::time_point since) {
  const std::lock_guard lock(mutex_);
  if (since <= asked_[hold]) return false;
  asked_[hold] = since;
  pending_.insert(hold);
  return true;
}

hold_verifier::proof hold_verifier::proof_of(const std::string& hold) const {
  const std::lock_guard lock(mutex_);
  const auto found = proofs_.find(hold);
  if (found == proofs_.end()) return {};
  auto out = found->second;
  if (out.problem.empty() && steady::now() > out.checked + overdue_after_)
    out.problem =
        "The verification is overdue. The input has a backlog, or reading all held lots takes "
        "longer than verify_interval_s.";
  return out;
}

std::string hold_verifier::failure() const {
  if (failure_.empty()) return {};
  return std::string(verifier_failure_prefix) + "cannot be read back: " + failure_;
}

std::chrono::seconds hold_verifier::overdue_after(const resolved_endpoint& endpoint) {
  return 2 * interval_of(endpoint) + overdue_margin;
}

std::optional<std::chrono::seconds> hold_verifier::proof_lifetime(const definition& endpoint) {
  if (!applies_to(endpoint)) return std::nullopt;
  const auto& declared = connectors::find_connector(endpoint.connector)->settings;
  const auto& interval =
      *std::ranges::find(declared, "verify_interval_s", &connectors::setting::name);
  auto values = values_of(endpoint);
  values.values.try_emplace(interval.name, std::vector{interval.default_value});
  return 2 * std::chrono::seconds(values.integer(interval.name)) + overdue_margin;
}

void hold_verifier::step(connectors::input& source, const resolved_endpoint& endpoint,
                         steady::time_point read_until) {
  {
    const std::lock_guard lock(mutex_);
    overdue_after_ = overdue_after(endpoint);
  }
  reads_releases_ = source.finds_surplus();
  request_lapsed_holds();
  load_requested_holds(source, endpoint);
  if (scheduled_.empty() && steady::now() >= next_pass_ && load_open_holds())
    next_pass_ = steady::now() + interval_of(endpoint);
  if (reads_releases_ && released_.empty() && steady::now() >= next_released_page_ &&
      load_released_holds() && !hurries_releases_)
    next_released_page_ = steady::now() + interval_of(endpoint);
  if (steady::now() < next_batch_) return;
  // No further batch is read meanwhile, so that new suspects cannot postpone the old ones.
  if (!suspects_.empty() && read_until < suspected_at_) return;
  auto& from = !suspects_.empty()    ? suspects_
               : !requested_.empty() ? requested_
               : !scheduled_.empty() ? scheduled_
                                     : released_;
  if (from.empty()) return;
  read_batch(from, &from == &suspects_, source, endpoint);
  next_batch_ = steady::now() + pause_between_readings;
}

result<void> hold_verifier::load_open_holds() {
  const auto started = steady::now();
  std::set<std::string> open;
  claims found;
  std::vector<const char*> statuses(open_hold_statuses.begin(), open_hold_statuses.end());
  if (reads_releases_) statuses.insert(statuses.end(), {"release_requested", "releasing"});
  for (const auto* status : statuses) {
    list_query query{plant_, "hold", {{"status", status}}, {}, holds_per_page};
    do {
      const auto page = next_readable_page(engine_, query);
      if (!page) return page.error();
      for (const auto& one : page->items)
        if (open.insert(one.where.id).second)
          if (auto loaded = load(one, found); !loaded) return loaded;
      query.after = page->next;
    } while (!query.after.empty());
  }
  // The holds of one lot stay together, because the first repair would hide the lapse from the
  // rest.
  std::ranges::stable_sort(found, {}, &lot_claim::lot);
  if (found.empty()) note_failure({});
  pass_failed_ = false;
  scheduled_ = std::move(found);
  const auto expired = started - std::chrono::minutes(1);  // no caller waits that long
  const std::lock_guard lock(mutex_);
  std::erase_if(asked_, [&](const auto& one) { return one.second < expired; });
  std::erase_if(proofs_, [&](const auto& one) {
    return !open.contains(one.first) && one.second.checked < expired;
  });
  return {};
}

/// Their number only grows, so each call takes one page.
result<void> hold_verifier::load_released_holds() {
  list_query query{plant_, "hold", {{"status", "released"}}, released_after_, holds_per_page};
  const auto page = next_readable_page(engine_, query);
  if (!page) return page.error();
  for (const auto& one : page->items)
    if (auto loaded = load(one, released_); !loaded) return loaded;
  std::ranges::stable_sort(released_, {}, &lot_claim::lot);
  released_after_ = page->next;
  if (released_after_.empty()) hurries_releases_ = false;
  return {};
}

void hold_verifier::load_requested_holds(connectors::input& source,
                                         const resolved_endpoint& endpoint) {
  std::set<std::string> holds;
  {
    const std::lock_guard lock(mutex_);
    holds.swap(pending_);
  }
  const auto disturbed = source.take_disturbed();
  if (disturbed.all) {
    next_pass_ = next_released_page_ = {};
    released_after_.clear();
    hurries_releases_ = true;
  }
  for (const auto& id : disturbed.ids)
    if (const auto lot = documents::view_lot(*endpoint.context.reader, id))
      for (const auto& entry : lot->holds()) holds.insert(entry.hold);
  for (const auto& id : holds) {
    const auto view = engine_.read({plant_, "hold", id});
    if (const auto loaded = view ? load(*view, requested_) : view.error(); !loaded)
      publish({id, steady::now(), {}, 0, loaded.error().detail});
  }
  // The input reports a repair with the lot's next reading, which must not be that of a later hold.
  for (const auto& id : disturbed.ids) requested_.push_back({id, 0, nullptr});
}

/// A lapsed hold is also read between the passes, but never delays one that has started. Its pauses
/// grow, because each reading that still misses the block sends the hold again.
void hold_verifier::request_lapsed_holds() {
  if (!scheduled_.empty() || !requested_.empty() || !suspects_.empty()) return;
  const auto now = steady::now();
  for (auto& [hold, next] : lapsed_) {
    if (now < next.at) continue;
    request(hold, now);
    next.pause = std::min(next.pause * 3 / 2 + pause_between_readings, lapsed_pause_max);
    next.at = now + next.pause;
  }
}

/// Those of this system, for the lots of this plant.
result<std::vector<millrace::hold::AcknowledgerT>> hold_verifier::acknowledgers_of(
    const actor_view& hold) {
  auto state = unpack_table<millrace::hold::StateT>(hold.state);
  if (state.lots > state.closure.size()) {  // the state has only the first lots
    state.acknowledgers.clear();
    for (std::string after;;) {
      const auto page = engine_.rows(hold.where, "lots", after, hold_rows_per_page);
      if (!page) return page.error();
      for (const auto& one : *page)
        std::ranges::move(unpack_table<millrace::hold::LotRowT>(one.row).acknowledgers,
                          std::back_inserter(state.acknowledgers));
      if (page->size() < hold_rows_per_page) break;
      after = page->back().key;
    }
  }
  std::erase_if(state.acknowledgers, [&](const auto& one) {
    return one.system != system_ || !one.plant.empty() ||
           (millrace::hold::wants_release(one) && !reads_releases_);
  });
  return std::move(state.acknowledgers);
}

result<void> hold_verifier::load(const actor_view& hold, claims& into) {
  const auto run =
      std::make_shared<hold_run>(hold_run{hold.where.id, steady::now(), gateway::wall_clock()});
  run->generation = hold.generation;
  const auto all = acknowledgers_of(hold);
  if (!all) return all.error();
  using millrace::hold::needs_reading;
  const bool waits = std::ranges::any_of(*all, needs_reading);
  if (waits) lapsed_.try_emplace(run->hold);
  // The last look at a hold that has lapsed is no reason to read its releases out of turn.
  const bool was_lapsed = !waits && lapsed_.erase(run->hold) != 0;
  for (const auto& one : *all) {
    const bool is_released = millrace::hold::wants_release(one);
    if (is_released && was_lapsed) continue;
    // A mapped system may acknowledge a hold without a document.
    const bool was_sent = !one.document.empty() || (!is_released && one.last_heard.given());
    if (!millrace::hold::is_comparable(one) || (!was_sent && !needs_reading(one))) {
      if (!is_released)
        run->problem = "Lot " + one.batch + " was not acknowledged yet at the last verification.";
      continue;
    }
    into.push_back({one.batch, one.round, run, needs_reading(one), is_released});
    ++run->open;
  }
  if (run->open == 0) publish(*run);
  return {};
}

/// A dead letter may stay for days, and must not hide a lapse for that long.
void hold_verifier::add_deliveries(const std::string& lot, lot_activity& out) {
  const auto queued = engine_.call<std::vector<delivery_view>>([&](engine_api& api, auto cb) {
    api.queued_deliveries(plant_, std::string(subject_key) + lot, deliveries_per_lot_max, cb);
  });
  out.busy = !queued;
  if (!queued) return;
  std::set<std::string> overdue;  // accepted deliveries without a result, and what waits for them
  for (const auto& one : *queued) {
    if ((one.result_due.given() && one.result_due < gateway::wall_clock()) ||
        overdue.contains(one.blocked_by))
      overdue.insert(one.id);
    const bool is_dead = one.state == "dead" || one.state == "refused" || !one.deadletter.empty() ||
                         overdue.contains(one.id);
    (is_dead ? out.has_dead_posting : out.busy) = true;
  }
}

/// A lot commits a hold before the hold's process hears of it and enqueues the delivery.
hold_verifier::lot_activity hold_verifier::activity_of(const std::string& lot,
                                                       const std::vector<lot_claim>& all) {
  const auto view = engine_.read({plant_, "batch", lot});
  if (!view) return {};
  const auto state = unpack_table<batch::StateT>(view->state);
  const auto is_enforced = [&](const std::string& id) {
    using millrace::hold::Status;
    const auto process = engine_.read({plant_, "hold", id});
    const auto status =
        process ? unpack_table<millrace::hold::StateT>(process->state).status : Status::requested;
    return status == Status::enforced || status == Status::enforced_with_escapes;
  };
  lot_activity out{std::set<std::string>()};
  add_deliveries(lot, out);
  for (const auto& entry : state.holds) {
    if (!actors::is_active(entry)) continue;
    out.holds->insert(entry.hold);
    const auto is_its_claim = [&](const lot_claim& one) { return one.run->hold == entry.hold; };
    out.busy = out.busy || (std::ranges::none_of(all, is_its_claim) && !is_enforced(entry.hold));
  }
  out.may_be_suspect = !out.holds->empty() || state.more_holds || !state.issued.is_zero() ||
                       state.counted.is_negative();
  if (state.more_holds) out.holds.reset();
  return out;
}

void hold_verifier::read_batch(claims& from, bool again, connectors::input& source,
                               const resolved_endpoint& endpoint) {
  std::map<std::string, std::vector<lot_claim>> by_lot;
  for (; !from.empty() && (by_lot.size() < lots_per_reading_max || by_lot.contains(from[0].lot));
       from.pop_front())
    if (auto& all = by_lot[from[0].lot]; from[0].run) all.push_back(from[0]);
  std::vector<std::string> lots;
  std::map<std::string, lot_activity> before;
  for (const auto& entry : by_lot) {
    lots.push_back(entry.first);
    if (again) before[entry.first] = activity_of(entry.first, entry.second);
  }
  const auto readings = source.read_blocks(lots);
  if (!readings) {
    const auto why = display_text(endpoint.redact(readings.error().detail));
    spdlog::warn("plant={} endpoint={} cannot verify holds: {}", plant_, endpoint.context.name,
                 why);
    for (const auto& entry : by_lot)
      for (const auto& claim : entry.second) finish(claim, why);
    if (&from == &released_) return;  // that says nothing about the open holds
    pass_failed_ = true;
    return note_failure(why.empty() ? "no reason given" : why);
  }
  if (scheduled_.empty() && !pass_failed_) note_failure({});
  for (std::size_t i = 0; i < lots.size(); ++i) {
    const auto& reading = readings->at(i);
    const auto& all = by_lot[lots[i]];
    if (all.empty()) continue;
    const auto differs = [&](const lot_claim& one) {
      return contradicts(reading, one.is_released);
    };
    if (!again && reading.what != connectors::block_reading::finding::repaired &&
        std::ranges::any_of(all, differs)) {
      suspects_.insert(suspects_.end(), all.begin(), all.end());
      suspected_at_ = steady::now();
      continue;
    }
    const auto earlier = before.find(lots[i]);
    judge(all, reading, earlier == before.end() ? std::nullopt : std::optional(earlier->second),
          endpoint);
  }
}

/// `before` is from just before the reading, if that was the second one.
void hold_verifier::judge(const std::vector<lot_claim>& all,
                          const connectors::block_reading& reading,
                          const std::optional<lot_activity>& before,
                          const resolved_endpoint& endpoint) {
  using finding = connectors::block_reading::finding;
  std::optional<lot_activity> now;
  for (const auto& claim : all) {
    if (!contradicts(reading, claim.is_released)) {
      // Such a reading is no lapse, but has seen no block that would be a proof.
      if (reading.is_unseen && !claim.is_released && claim.run->problem.empty())
        claim.run->problem = reading.detail;
      // A connector that finds a block too small has not looked for a surplus.
      const bool confirms = !claim.is_released || reading.what == finding::intact;
      finish(claim,
             claim.needs_reading && confirms ? report_intact(claim, endpoint) : std::string());
      continue;
    }
    if (!now) now = activity_of(claim.lot, all);
    // A further hold, a release or a posting on its way explains a block of another size, but not a
    // missing one. Stock that Millrace has scrapped stays blocked until the ERP has booked that.
    const bool in_flux = now->busy || (before && (before->busy || before->holds != now->holds));
    const bool explained = claim.is_released ? in_flux || now->has_dead_posting
                                             : in_flux && reading.what == finding::too_small;
    if (!explained && claim.is_released)
      report_surplus(claim, reading.detail, now->may_be_suspect, endpoint);
    else if (!explained && (!now->holds || now->holds->contains(claim.run->hold)))
      report_lapse(claim, reading.detail, endpoint);
    finish(claim, reading.detail + (explained ? " Deliveries for the lot are still open." : ""));
  }
}

/// The surplus may be suspect stock that Millrace has written off, and the system has got back.
/// After a restore or a failover of the plant, it may be that of a hold which the plant has lost.
/// Only a person can tell, so the release is not sent then.
void hold_verifier::report_surplus(const lot_claim& claim, const std::string& reason,
                                   bool may_be_suspect, const resolved_endpoint& endpoint) {
  const auto& id = claim.run->hold;
  const bool keeps_block = may_be_suspect || claim.run->generation > 1;
  auto why = display_text(reason.substr(0, lapse_reason_bytes_max));
  if (keeps_block) why += " If that stock is good, release it with send-again.";
  const auto body = json_value::make_object(
      {{"batch", claim.lot}, {"round", claim.round}, {"reason", why}, {"keep_block", keeps_block}});
  if (keeps_block && claim.needs_reading) return;  // it has been reported
  const auto sent = send_report(endpoint, "report-surplus", id, body, claim.run->started_at);
  if (!sent && sent.error().code == "hold.not_acknowledged") return;
  spdlog::warn("plant={} hold={} is released, but {} {}", plant_, id, why,
               sent ? "" : "That could not be reported: " + sent.error().detail);
  if (sent) lapsed_.try_emplace(id);
}

/// The hold rejects the report if it has asked the ERP again since the claim was read.
void hold_verifier::report_lapse(const lot_claim& claim, const std::string& reason,
                                 const resolved_endpoint& endpoint) {
  const auto& id = claim.run->hold;
  const auto body =
      json_value::make_object({{"batch", claim.lot},
                               {"round", claim.round},
                               {"needs_reading", true},
                               {"reason", display_text(reason.substr(0, lapse_reason_bytes_max))}});
  const auto sent = send_report(endpoint, "report-lapse", id, body, claim.run->started_at);
  if (!sent && sent.error().code == "hold.not_acknowledged") return;
  on_lapse_();
  spdlog::warn("plant={} hold={} has lapsed: {} {}", plant_, id, reason,
               sent ? "It is sent again." : "It cannot be sent again: " + sent.error().detail);
  if (sent) lapsed_.try_emplace(id);
}

std::string hold_verifier::report_intact(const lot_claim& claim,
                                         const resolved_endpoint& endpoint) {
  const auto body = json_value::make_object({{"batch", claim.lot}, {"round", claim.round}});
  const auto sent =
      send_report(endpoint, "report-intact", claim.run->hold, body, claim.run->started_at);
  return sent ? std::string() : sent.error().detail;
}

/// The first reason stays, because each change of it is a journal entry.
void hold_verifier::note_failure(const std::string& why) {
  if (why.empty()) {
    failing_since_.reset();
    return failure_.clear();
  }
  const auto now = steady::now();
  const auto since = failing_since_.emplace(failing_since_.value_or(now));
  if (failure_.empty() && now - since >= failure_tolerance) failure_ = why;
  next_pass_ = std::min(next_pass_, now + pause_after_failure);
}

void hold_verifier::finish(const lot_claim& claim, const std::string& problem) {
  if (!problem.empty()) claim.run->problem = problem;
  if (--claim.run->open == 0) publish(*claim.run);
}

void hold_verifier::publish(const hold_run& run) {
  const std::lock_guard lock(mutex_);
  auto& known = proofs_[run.hold];
  if (run.started < known.checked) return;
  known.checked = run.started;
  known.problem = run.problem;
  if (run.problem.empty()) known.verified_at = run.started_at;
}

}  // namespace millrace::endpoints
