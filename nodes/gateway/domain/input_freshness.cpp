// The leader is asked only about plants that have an input, and its answer is not journaled.
#include "nodes/gateway/domain/input_freshness.hpp"

#include <algorithm>

#include "cluster/api/bindings.hpp"
#include "nodes/gateway/upkeep/upkeep.hpp"
#include "nodes/services/endpoints/hold_verifier.hpp"
#include "schemas/platform/endpoint_input_generated.h"

namespace millrace::gateway {
namespace {

// The first wait is for the whole request. Plants that the trace reaches later still get the
// second.
constexpr std::chrono::milliseconds catch_up_wait{5'000}, catch_up_wait_min{1'000};
constexpr int unawaited_age_ms_max = 60'000;

bool is_concerned(System sender, input_freshness::concern what) {
  if (sender == System::erp || sender == System::wms) return true;
  return what == input_freshness::concern::all_movements &&
         (sender == System::mes || sender == System::tms);
}

}  // namespace

struct input_freshness::round {
  std::shared_ptr<read_group> reads;
  concern what;
  std::function<void()> then;
  std::map<std::string, endpoint_set::StateT> sets = {};
  std::size_t unanswered = 1;
};

input_freshness::input_freshness(core& g, call_ptr c, const std::vector<plant_status>& plants)
    : g_(g), call_(std::move(c)) {
  for (const auto& site : plants) leaders_[site.plant] = site.leader;
}

void input_freshness::check(const std::shared_ptr<read_group>& reads,
                            const std::set<std::string>& plants, concern what,
                            std::function<void()> then) {
  const auto r = std::make_shared<round>(round{nullptr, what, std::move(then)});
  for (const auto& site : plants) {
    r->sets[site] = {};  // a plant without endpoints may have kept records of `millrace ingest`
    reads->actor({site, bindings::set_kind, bindings::set_id}, [r, site](const actor_view& v) {
      r->sets[site] = unpack_table<endpoint_set::StateT>(v.state);
    });
  }
  // The group must not own itself through its continuation, or a failed call would leak it.
  reads->run([self = shared_from_this(), r, group = reads.get()] {
    r->reads = group->shared_from_this();
    self->ask_leaders(r);
  });
}

void input_freshness::ask_leaders(const std::shared_ptr<round>& r) {
  auto* service = g_.services.get<upkeep>();
  const auto wait =
      std::max(catch_up_wait_min,
               catch_up_wait - std::chrono::floor<std::chrono::milliseconds>(call_->age()));
  for (const auto& [site, set] : r->sets) {
    json_value names;
    for (const auto& one : set.endpoints)
      if (const auto& d = *one.definition;
          d.input && is_concerned(d.system, r->what) && !readings_.contains(site + '/' + d.name))
        names.push(d.name);
    if (names.is_null() || service == nullptr) continue;
    ++r->unanswered;
    service->ask_leader(
        leaders_[site],
        json_value::make_object({{"ask", "inputs"},
                                 {"plant", site},
                                 {"names", names},
                                 {"age_max_ms", waits_ ? 0 : unawaited_age_ms_max}}),
        waits_ ? wait : std::chrono::milliseconds(),
        on_thread_of<json_value>(call_, [self = shared_from_this(), r, name = site,
                                         names](const result<json_value>& answer) {
          self->take_answer(name, names, answer);
          if (--r->unanswered == 0) self->read_ledgers(r);
        }));
  }
  if (--r->unanswered == 0) read_ledgers(r);
}

void input_freshness::take_answer(const std::string& site, const json_value& names,
                                  const result<json_value>& answer) {
  // An older leader cannot be asked. Its ledger still shows failures and kept records.
  if (!answer && answer.error().code == "command.unknown") return;
  for (const auto& name : names.items()) {
    const auto key = site + '/' + name.text();
    auto& reading = readings_[key] = {site, name.text()};
    if (const auto* known = answer ? answer->find(name.text()) : nullptr) {
      reading.read_until = known->text("read_until");
      reading.current = known->text("current") == "true";
    }
    if (reading.current) continue;
    gaps_.insert("endpoint " + key +
                 (reading.read_until.empty()
                      ? " has not read its source to the end yet"
                      : " has read its source only up to " + reading.read_until) +
                 "; repeat the recall when it has caught up");
  }
}

/// A removed endpoint keeps its rejected records, but no longer says which system sent them.
void input_freshness::read_ledgers(const std::shared_ptr<round>& r) {
  const auto reads = std::move(r->reads);
  const auto check_ledger = [this, r](const actor_view& v) {
    const auto* defined = bindings::named(r->sets.at(v.where.plant), v.where.id);
    if (defined != nullptr && !is_concerned(defined->definition->system, r->what)) return;
    const auto state = unpack_table<endpoint_input::StateT>(v.state);
    const auto name = "endpoint " + v.where.plant + '/' + v.where.id;
    if (state.rejected > state.discarded)
      gaps_.insert(name + " has rejected or waiting records (" +
                   std::to_string(state.rejected - state.discarded) +
                   "); correct, retry or discard them");
    if (defined != nullptr && defined->definition->input && !state.failure.empty() &&
        !state.failure.starts_with(endpoints::verifier_failure_prefix))
      gaps_.insert(name + " has failed to read its source since " +
                   state.failing_since.to_string() + "; repeat the recall when it has caught up");
  };
  for (const auto& [site, set] : r->sets) {
    if (reads->is_unavailable(site)) continue;
    if (set.revision ==
        0)  // it never had an endpoint, so only the built-in input can have a ledger
      reads->actor({site, bindings::input_kind, endpoints::documents_endpoint}, check_ledger);
    else
      reads->list({site, bindings::input_kind, {}, {}}, check_ledger);
  }
  reads->run([self = shared_from_this(), r] { r->then(); });
}

std::vector<input_reading> input_freshness::readings() const {
  std::vector<input_reading> out;
  out.reserve(readings_.size());
  for (const auto& entry : readings_) out.push_back(entry.second);
  return out;
}

}  // namespace millrace::gateway
