// GET /v1/views/recall: finds the lots that received a supplier lot, traces them downwards, and
// traces again as long as reports without a link lead to further lots.
#include "nodes/gateway/domain/recall.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "actors/quality/recall_scope.hpp"
#include "nodes/common/json_text.hpp"
#include "nodes/gateway/domain/open_reports.hpp"
#include "nodes/gateway/domain/supplier_receipts.hpp"
#include "nodes/gateway/domain/tracing.hpp"
#include "schemas/production/order_generated.h"
#include "schemas/text.hpp"

namespace millrace::gateway {
namespace {

/// Each that has left with it. Where units have left and nobody said which, `certain` is false.
void write_shipments(json_object& o, std::vector<tracing::shipped> shipments) {
  for (auto& s : shipments)  // any of the units may have been in it: it is one answer
    if (s.row.serials.empty()) s.unnamed = !std::exchange(s.lot.serial, {}).empty();
  const auto key = [](const auto& s) {
    return std::tie(s.lot.plant, s.row.shipment, s.row.item, s.lot.batch, s.lot.serial);
  };
  std::ranges::sort(shipments, {}, key);
  const auto twice = std::ranges::unique(shipments, {}, key);
  shipments.erase(twice.begin(), twice.end());
  json_array all(o.key("shipments"));
  for (const auto& s : shipments) {
    json_object i(all.next());
    i.text("shipment", s.row.shipment).text("item", s.row.item).text("plant", s.lot.plant);
    i.some("customer", s.row.customer).text("batch", s.lot.batch);
    i.some("serial", s.lot.serial).flag("certain", !s.unnamed);
    i.text("quantity", s.row.quantity.to_string()).when("at", s.row.at);
  }
}

class recall : public std::enable_shared_from_this<recall> {
 public:
  recall(core& g, call_ptr c, trace_options options, recall_handler then)
      : g_(g), call_(std::move(c)), options_(options), then_(std::move(then)) {}

  void start(const std::vector<plant_status>& plants, const recall_origin& from) {
    const auto reads = new_reads();
    if (!from.lot.batch.empty()) received_.insert(from.lot);
    for (const auto& site : plants) {
      for (const auto& [name, why] : site.quarantined_actors)
        if (call_->who.may_access(site.plant) &&
            (name.starts_with("batch/") || name.starts_with("order/") ||
             name.starts_with("batch_run/")))
          quarantined_[site.plant].insert(site.plant + '/' + name + " is quarantined");
      if (!from.lot.batch.empty() || (!from.lot.plant.empty() && site.plant != from.lot.plant))
        continue;
      find_receipts(*reads, {site.plant, from.supplier, from.supplier_lot},
                    [this, name = site.plant](const std::string& lot_name, const std::string&) {
                      received_.insert({name, lot_name});
                    });
      gaps_.merge(quarantined_[site.plant]);
    }
    reads->run(
        [self = shared_from_this()] { self->read_reports(self->new_plants(self->received_)); });
  }

 private:
  std::shared_ptr<read_group> new_reads() {
    return std::make_shared<read_group>(g_, call_, &unavailable_);
  }

  template <class Lots>
  std::set<std::string> new_plants(const Lots& lots) {
    std::set<std::string> out;
    for (const auto& one : lots)
      if (plants_read_.insert(one.plant).second && g_.engine.has_plant(one.plant))
        out.insert(one.plant);
    return out;
  }

  /// Before the links: a report that is posted meanwhile is then seen at least once.
  void read_reports(const std::set<std::string>& plants) {
    for (const auto& site : plants) gaps_.merge(quarantined_[site]);
    read_open_reports(new_reads(), plants, options_.at, [self = shared_from_this()](auto found) {
      std::ranges::move(found, std::back_inserter(self->flows_));
      self->trace();
    });
  }

  actors::order_lots& read_order(read_group& reads, const std::string& site,
                                 const std::string& id) {
    const auto [entry, is_new] = orders_.try_emplace({site, id});
    auto& lots = entry->second;
    if (!is_new || id.empty()) return lots;
    reads.actor({site, "order", id}, [&reads, &lots](const actor_view& v) {
      const auto state = unpack_table<order::StateT>(v.state);
      for (const auto& one : state.components) {
        if (one.issue != material::Issue::backflush_platform) continue;
        lots.backflushed.insert(one.material);
        lots.backflushed.insert(one.alternatives.begin(), one.alternatives.end());
      }
      for (const auto& one : state.outputs)
        if (!one.removed) lots.outputs.insert(one.batch);
      if (state.more_outputs == 0) return;
      reads.rows(v.where, "more_outputs", {}, [&lots](const row_view& r) {
        const auto stored = unpack_table<order::OutputRowT>(r.row);
        if (stored.output && !stored.output->removed) lots.outputs.insert(stored.output->batch);
      });
    });
    return lots;
  }

  void trace() {
    if (received_.empty()) return respond();
    const auto down = actors::walk_direction::down;
    actors::genealogy_walk walk(*received_.begin(), down, 0, options_.at, traced_lots_max(g_));
    for (const auto& root : received_) walk.also(root);
    for (const auto& one : reported_) walk.add_unlinked(one);
    std::make_shared<tracing>(g_, call_, std::move(walk), down, true)
        ->run(false, [self = shared_from_this()](const actors::genealogy_result& r, auto& shipped) {
          self->traced_ = r;
          self->shipments_ = std::move(shipped);
          self->find_consumers();
        });
  }

  /// An order without a posted output has no link, so the lots' movements are asked.
  void find_consumers() {
    if (const auto more = new_plants(traced_.nodes); !more.empty()) return read_reports(more);
    const auto reads = new_reads();
    for (const auto& one : flows_) read_order(*reads, one.plant, one.order);
    for (const auto& n : traced_.nodes) {
      if (n.serial.empty()) whole_lots_.insert({n.plant, n.batch});
      if (!lots_read_.insert({n.plant, n.batch}).second) continue;
      if (n.in_transit) gaps_.insert("stock of lot " + n.batch + " is in transit to another lot");
      if (!n.consumed) continue;
      reads->rows({n.plant, "batch", n.batch}, "movements", "consume\x1f",
                  [this, &group = *reads, &n](const row_view& r) {
                    if (flatbuffers::GetRoot<batch::MovementRow>(r.row.data())->reversed()) return;
                    const auto begin = r.key.find('\x1f') + 1;
                    const auto id = r.key.substr(begin, r.key.find('\x1f', begin) - begin);
                    read_order(group, n.plant, id).used_recalled_lot = true;
                    consumers_[{n.plant, n.batch}].insert(id);
                  });
    }
    reads->run([self = shared_from_this()] { self->check_other_outputs(); });
  }

  /// Links are recorded after their consumption, so only the order can tell that an output is
  /// clear.
  void check_other_outputs() {
    const auto reads = new_reads();
    for (const auto& [id, lots] : orders_) {
      const address where{id.first, "order", id.second};
      const auto is_listed = [&](const auto& one) {
        return whole_lots_.contains({where.plant, one});
      };
      if (options_.at.given() || !lots.used_recalled_lot ||
          std::ranges::all_of(lots.outputs, is_listed) || !orders_checked_.insert(id).second)
        continue;
      reads->rows(where, "consumptions", {}, [this, where](const row_view& r) {
        const auto m = unpack_table<order::ConsumptionRowT>(r.row).movement;
        if (m && m->status == order::MovementStatus::posted)
          flows_.push_back(actors::movement_flow_of(where, *m));
      });
    }
    reads->run([self = shared_from_this()] { self->follow_reports(); });
  }

  void follow_reports() {
    additions_ = actors::additions_to(traced_, flows_, orders_);
    const auto before = reported_.size();
    if (before == 0 && !additions_.lots.empty())
      for (const auto& n : traced_.nodes) linked_.insert({n.plant, n.batch, n.serial});
    reported_.merge(additions_.lots);
    if (reported_.size() != before) return trace();
    gaps_.insert(additions_.gaps.begin(), additions_.gaps.end());
    respond();
  }

  void respond() {
    for (const auto& one : traced_.missing) unavailable_.erase(one.plant);
    for (const auto& site : unavailable_) traced_.missing.push_back({site, {}});
    add_last_heard(g_, call_, traced_, [self = shared_from_this()](const auto& all) {
      const auto part =
          actors::page_after(all, self->call_->target.get("cursor"), self->options_.limit);
      if (!part) return self->call_->fail(part.error());
      self->finish(all, *part);
    });
  }

  void finish(const actors::genealogy_result& all, const actors::genealogy_page& part) {
    recall_result found;
    found.page = part;
    found.origins = std::move(received_);
    for (const auto& n : all.nodes)
      if (!reported_.empty() && !linked_.contains({n.plant, n.batch, n.serial}))
        found.unlinked.insert({n.plant, n.batch, n.serial});
    found.consumers = std::move(consumers_);
    found.shipments = std::move(shipments_);
    for (const auto* one : additions_.parked) found.parked.push_back(one->exception);
    found.gaps = actors::gaps_of(all, part);
    found.gaps.insert(found.gaps.end(), gaps_.begin(), gaps_.end());
    if (&all != &traced_) traced_ = all;
    found.traced = std::move(traced_);
    then_(std::move(found));
  }

  core& g_;
  call_ptr call_;
  trace_options options_;
  recall_handler then_;
  std::map<actors::lot_id, std::set<std::string>> consumers_;
  std::set<actors::lot_id> linked_;  // the trace before `reported_` extended it
  std::set<actors::lot_id> received_, lots_read_, whole_lots_;
  std::set<actors::lot_id> reported_;  // reached only through `flows_`
  std::set<std::string> unavailable_, plants_read_, gaps_;
  std::vector<actors::parked_flow> flows_;
  std::map<std::string, std::set<std::string>> quarantined_;  // gaps, by plant
  actors::recall_orders orders_;
  actors::recall_additions additions_;
  actors::genealogy_result traced_;
  std::vector<tracing::shipped> shipments_;
  std::set<actors::recall_orders::key_type> orders_checked_;
};

}  // namespace

void trace_recall(core& g, const call_ptr& c, const recall_origin& from, recall_handler then) {
  const auto options = trace_options_of(g, c->target);
  if (!options) return c->fail(options.error());
  if (unknown_plant(g, c, from.lot.plant)) return;
  const auto search = std::make_shared<recall>(g, c, *options, std::move(then));
  g.engine.plants(on_thread_of<std::vector<plant_status>>(c, [c, search, from](const auto& plants) {
    plants ? search->start(*plants, from) : c->fail(plants.error());
  }));
}

void write_recall(json_object& o, const recall_origin& from, const recall_result& found) {
  o.some("supplier", from.supplier).some("supplier_lot", trim_blanks(from.supplier_lot));
  const auto& nodes = found.traced.nodes;
  const auto is_received = [&](const actors::genealogy_node& n) {
    return found.origins.contains({n.plant, n.batch, n.serial});
  };
  std::set<actors::lot_id> listed;
  {
    json_array batches(o.key("batches"));
    for (const auto number : found.page.nodes) {
      const auto& n = nodes[number];
      if (!found.shipments.empty()) listed.insert({n.plant, n.batch, n.serial});
      json_object i(batches.next());
      i.text("batch", n.batch).some("serial", n.serial).text("plant", n.plant);
      i.text("material", n.material).text("quantity", n.arrived.to_string()).some("unit", n.unit);
      i.text("carried", n.carried.to_string()).flag("received", is_received(n));
      i.flag("held", n.held).flag("linked", !found.unlinked.contains({n.plant, n.batch, n.serial}));
    }
  }
  auto shipments = found.shipments;
  std::erase_if(shipments, [&](const auto& s) { return !listed.contains(s.lot); });
  write_shipments(o, std::move(shipments));
  {
    json_array ids(o.key("parked"));
    for (const auto& one : found.parked) append_json_string(one, ids.next());
  }
  const auto direct = static_cast<std::size_t>(std::ranges::count_if(nodes, is_received));
  o.number("received", direct).number("made_of_it", nodes.size() - direct);
  o.some("next", found.page.next);
  write_completeness(o, found.gaps);
}

void write_completeness(json_object& o, const std::vector<std::string>& gaps) {
  o.flag("complete", gaps.empty());
  json_array reasons(o.key("incomplete"));
  for (const auto& one : gaps) append_json_string(one, reasons.next());
}

recall_origin supplier_lot_in(const target& query) {
  return {{std::string(query.get("plant")), {}},
          std::string(trim_blanks(query.get("supplier"))),
          std::string(query.get("supplier_lot"))};
}

void get_recall(core& g, const call_ptr& c) {
  const auto from = supplier_lot_in(c->target);
  if (trim_blanks(from.supplier_lot).empty())
    return c->fail(
        {"request.invalid", "a recall asks for a supplier_lot", {{"/supplier_lot", "required"}}});
  trace_recall(g, c, from, [c, from](const recall_result& found) {
    std::string out;
    {
      json_object o(out);
      write_recall(o, from, found);
    }
    c->json(200, std::move(out));
  });
}

}  // namespace millrace::gateway
