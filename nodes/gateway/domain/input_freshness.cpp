// The leader is asked only about plants that have an input, and its answer is not journaled.
#include "nodes/gateway/domain/input_freshness.hpp"

#include <algorithm>

#include "cluster/api/bindings.hpp"
#include "nodes/gateway/upkeep/upkeep.hpp"
#include "nodes/services/endpoints/endpoint_factory.hpp"
#include "schemas/platform/branch_generated.h"

namespace millrace::gateway {
namespace {

// The first wait is for the whole request. Plants that the trace reaches later still get the
// second.
constexpr std::chrono::milliseconds catch_up_wait{5'000}, catch_up_wait_min{1'000};
constexpr int unawaited_age_ms_max = 60'000;

actors::doubts::question question_of(input_freshness::concern what) {
  return what == input_freshness::concern::receipts ? actors::doubts::question::receipts
                                                    : actors::doubts::question::movements;
}

std::string what_it_may_miss(const endpoints::definition& endpoint) {
  const auto* protocol = connectors::find_connector(endpoint.connector);
  if (protocol == nullptr || !protocol->may_miss) return {};
  const auto given =
      connectors::validate_settings(protocol->settings, endpoints::values_of(endpoint));
  return given ? protocol->may_miss(*given) : "";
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
      if (const auto& d = *one.definition; d.input && concerns(d.system, question_of(r->what)) &&
                                           !readings_.contains(site + '/' + d.name))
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
    auto& reading = readings_[site + '/' + name.text()] = {site, name.text()};
    if (const auto* known = answer ? answer->find(name.text()) : nullptr) {
      reading.read_until = known->text("read_until");
      reading.current = known->text("current") == "true";
    }
  }
}

void input_freshness::read_ledgers(const std::shared_ptr<round>& r) {
  const auto reads = std::move(r->reads);
  for (const auto& [site, set] : r->sets) {
    if (reads->is_unavailable(site)) continue;
    for (const auto& one : set.endpoints)
      if (const auto known = readings_.find(site + '/' + one.definition->name);
          known != readings_.end())
        known->second.may_miss = what_it_may_miss(*one.definition);
    const auto [entry, is_new] = seen_.try_emplace(site);
    auto& [systems, asked] = entry->second;
    systems = {.plant = site, .history = systems.history};
    asked = question_of(r->what);
    read_systems(*reads, systems);
    reads->gaps(
        site, [&group = *reads, &into = entry->second.first](const endpoints::plant_gaps& all) {
          for (const auto& one : all)
            if (one.is_open())
              into.open_gaps[one.lost.generation] = {one.lost.from, one.lost.until};
          if (all.empty() || !into.open_gaps.empty()) return;
          // Lost nodes can return after the closing.
          group.list({into.plant, "branch", {}, {}}, [&into](const actor_view& v) {
            into.has_late_conflicts |= unpack_table<millrace::branch::StateT>(v.state).open > 0;
          });
        });
    if (is_new && set.revision != 0) read_history_start(*reads, systems);
  }
  reads->run([self = shared_from_this(), r] {
    for (const auto& [name, reading] : self->readings_)
      if (const auto site = self->seen_.find(reading.plant); site != self->seen_.end()) {
        auto& input = input_named(site->second.first, reading.endpoint);
        input.current = reading.current;
        input.read_until = reading.read_until;
      }
    self->gaps_ = actors::doubts::texts_of(self->reasons());
    r->then();
  });
}

actors::doubts::reasons input_freshness::reasons() const {
  actors::doubts::reasons out;
  for (const auto& [site, seen] : seen_)
    std::ranges::move(uncovered(seen.first, seen.second), std::back_inserter(out));
  return out;
}

std::map<std::string, actors::doubts::history_start> input_freshness::history_starts() const {
  std::map<std::string, actors::doubts::history_start> out;
  for (const auto& [site, seen] : seen_) out[site] = seen.first.history;
  return out;
}

std::vector<input_reading> input_freshness::readings() const {
  std::vector<input_reading> out;
  out.reserve(readings_.size());
  for (const auto& entry : readings_) out.push_back(entry.second);
  return out;
}

void await_inputs(
    core& g, const call_ptr& c, std::set<std::string> plants,
    std::function<void(const actors::doubts::reasons&, const std::vector<input_reading>&)> then) {
  g.engine.plants(on_thread_of<std::vector<plant_status>>(
      c, [&g, c, wanted = std::move(plants), next = std::move(then)](const auto& all) {
        if (!all) return c->fail(all.error());
        const auto unavailable = std::make_shared<std::set<std::string>>();
        const auto inputs = std::make_shared<input_freshness>(g, c, *all);
        inputs->check(std::make_shared<read_group>(g, c, unavailable.get()), wanted,
                      input_freshness::concern::all_movements, [unavailable, inputs, next] {
                        auto late = inputs->reasons();
                        std::erase_if(late, [](const auto& one) {
                          return one.why->ends != actors::doubts::ends_by::waiting;
                        });
                        next(late, inputs->readings());
                      });
      }));
}

}  // namespace millrace::gateway
