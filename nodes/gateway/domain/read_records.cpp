// Orders that last changed below feature level 4 are not in the index `unreported`. The first
// recall after a node's start reads all orders of the plant, and the node remembers those it needs.
#include "nodes/gateway/domain/read_records.hpp"

#include "actors/production/unreported_inputs.hpp"
#include "nodes/common/wall_clock.hpp"
#include "nodes/gateway/domain/lot_places.hpp"
#include "nodes/gateway/domain/supplier_receipts.hpp"

namespace millrace::gateway {
namespace {

using actors::doubts::records;

auto add_actor_to(records::answer& answer) {
  return [&answer](const actor_view& v) { answer.add({v.where.id, v.state, v.stamp}); };
}

void read_all_orders(read_group& reads, const std::string& site, records::answer& answer) {
  const auto unindexed = std::make_shared<std::vector<std::string>>();
  reads.list({site, "order", {}, {}}, [&answer, unindexed](const actor_view& v) {
    records::item one{v.where.id, v.state, v.stamp};
    const auto& state = one.as<order::StateT>();
    if (state.unreported.empty() && actors::may_lack_inputs(state)) unindexed->push_back(one.key);
    answer.add(std::move(one));
  });
  auto& g = reads.shared();
  if (g.in_force && !g.in_force(feature::mass_balance)) return;
  reads.after([&reads, &g, site, unindexed] {
    if (!reads.has_unreadable() && !reads.is_unavailable(site))
      g.unindexed_orders.put(site, std::move(*unindexed));
  });
}

void read_doubtful_orders(read_group& reads, const std::string& site,
                          const std::string& doubt_backflush, records::answer& answer) {
  // Older orders with a backflush are too many to remember, so `everywhere` reads all orders.
  const auto unindexed = reads.shared().unindexed_orders.find(site);
  if (!unindexed || doubt_backflush == "everywhere") return read_all_orders(reads, site, answer);
  const std::string located(actors::at_named_location);
  std::vector<std::string> values{"inputs", "inputs" + located};
  if (doubt_backflush != "nowhere") values.push_back("lots" + located);
  for (const auto& value : values)
    reads.list({site, "order", {{"unreported", value}}, {}}, add_actor_to(answer));
  for (const auto& id : *unindexed) reads.actor({site, "order", id}, add_actor_to(answer));
}

void read_record(read_group& reads, const records::query& asked, records::answer& answer) {
  const auto& where = asked.where;
  switch (asked.from) {
    case records::source::actor:
      return reads.actor(where, add_actor_to(answer));
    case records::source::rows:
      return reads.rows(where, asked.name, asked.value, [&answer](const row_view& r) {
        answer.add({r.key, r.row});
      });
    case records::source::list: {
      list_query query{where.plant, where.kind, {}, {}};
      if (!asked.name.empty()) query.filters.emplace_back(asked.name, asked.value);
      return reads.list(std::move(query), add_actor_to(answer));
    }
    case records::source::doubtful_orders:
      return read_doubtful_orders(reads, where.plant, asked.value, answer);
    case records::source::history:
      return read_place_history(reads, where, answer.history);
    case records::source::row:
      return reads.row(where, asked.name, asked.value, [&answer](const row_view& r) {
        answer.add({r.key, r.row});
      });
    case records::source::receipts:
      return find_receipts(reads, {where.plant, {}, asked.value},
                           [&answer](const std::string& lot, const std::string& supplier) {
                             answer.add({lot, bytes(supplier.begin(), supplier.end())});
                           });
    case records::source::exceptions:
      return reads.exceptions(where.plant, [&answer](const exception_view& x) {
        answer.takes_exception({x.actor, x.command, x.code, x.body});
      });
  }
}

}  // namespace

void read_wanted(read_group& reads, records& known) {
  constexpr std::int64_t read_and_skew_ms_max = 600'000;
  known.stamps_until = wall_clock().plus_ms(read_and_skew_ms_max);
  for (auto* wanted : known.take_wanted()) read_record(reads, wanted->first, wanted->second);
}

void feed_search(read_group& reads, records& known, const std::function<void()>& search) {
  search();
  if (known.suffices()) return;
  read_wanted(reads, known);
  reads.after([&reads, &known, search] { feed_search(reads, known, search); });
}

}  // namespace millrace::gateway
