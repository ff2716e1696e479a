// GET /v1/views/recall: finds the lots that received a supplier lot, traces them downwards, and
// traces again as long as reports without a link lead to further lots.
#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "actors/quality/recall_scope.hpp"
#include "nodes/common/json_text.hpp"
#include "nodes/gateway/domain/open_reports.hpp"
#include "nodes/gateway/domain/tracing.hpp"
#include "schemas/masterdata/supplier_generated.h"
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
  recall(core& g, call_ptr c, trace_options options)
      : g_(g),
        call_(std::move(c)),
        options_(options),
        supplier_(trim_blanks(call_->target.get("supplier"))),
        supplier_lot_(trim_blanks(call_->target.get("supplier_lot"))) {}

  /// Searches `only` for receipts, or every plant if it is empty.
  void start(const std::vector<plant_status>& plants, const std::string& only) {
    const auto reads = new_reads();
    for (const auto& site : plants) {
      for (const auto& [name, why] : site.quarantined_actors)
        if (name.starts_with("batch/") || name.starts_with("order/") ||
            name.starts_with("batch_run/"))
          quarantined_[site.plant].insert(site.plant + '/' + name + " is quarantined");
      if (!only.empty() && site.plant != only) continue;
      find_receipts(*reads, site.plant);
      gaps_.merge(quarantined_[site.plant]);
    }
    reads->run(
        [self = shared_from_this()] { self->read_reports(self->new_plants(self->received_)); });
  }

 private:
  std::shared_ptr<read_group> new_reads() {
    return std::make_shared<read_group>(g_, call_, &unavailable_);
  }

  void find_receipts(read_group& reads, const std::string& site) {
    // Earlier versions stored supplier lots with their padding.
    for (const auto& number :
         std::set{supplier_lot_, std::string(call_->target.get("supplier_lot"))}) {
      list_query first{site, "batch", {{"supplier_lot", number}}, {}};
      if (!supplier_.empty()) first.filters.emplace_back("supplier", supplier_);
      reads.list(first, [this](const actor_view& v) {
        received_.insert({v.where.plant, v.where.id});
      });
    }
    reads.list({site, "batch", {{"sources", "several"}}, {}},
               [this, &reads](const actor_view& v) { read_later_receipts(reads, v.where); });
    if (!supplier_.empty()) return read_supplier(reads, {site, "supplier", supplier_});
    reads.list({site, "supplier", {}, {}},
               [this, &reads](const actor_view& v) { read_supplier(reads, v.where); });
  }

  void read_later_receipts(read_group& reads, const address& where) {
    reads.rows(where, "supplier_lots", supplier_lot_ + '\x1f', [this, where](const row_view& r) {
      if (supplier_.empty() || unpack_table<batch::SupplierLotRowT>(r.row).supplier == supplier_)
        received_.insert({where.plant, where.id});
    });
  }

  /// Below feature level 3, only the supplier records a lot's later receipts.
  void read_supplier(read_group& reads, const address& where) {
    if (!is_actor_id(where.id)) return;
    reads.rows(where, "receipts", {}, [this, where](const row_view& r) {
      const auto receipt = unpack_table<supplier::ReceiptRowT>(r.row);
      if (trim_blanks(receipt.supplier_lot) == supplier_lot_)
        received_.insert({where.plant, receipt.batch});
    });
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
      if (n.in_transit) gaps_.insert("stock of lot " + n.batch + " is on its way to another lot");
      if (!n.consumed) continue;
      reads->rows({n.plant, "batch", n.batch}, "movements", "consume\x1f",
                  [this, &group = *reads, &n](const row_view& r) {
                    if (flatbuffers::GetRoot<batch::MovementRow>(r.row.data())->reversed()) return;
                    const auto begin = r.key.find('\x1f') + 1;
                    read_order(group, n.plant,
                               r.key.substr(begin, r.key.find('\x1f', begin) - begin))
                        .used_recalled_lot = true;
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
      std::string out;
      self->write(out, all, *part);
      self->call_->json(200, std::move(out));
    });
  }

  void write(std::string& out, const actors::genealogy_result& all,
             const actors::genealogy_page& part) {
    const auto is_received = [&](const actors::genealogy_node& n) {
      return received_.contains({n.plant, n.batch, n.serial});
    };
    json_object o(out);
    o.some("supplier", supplier_).text("supplier_lot", supplier_lot_);
    std::set<actors::lot_id> listed;
    {
      json_array batches(o.key("batches"));
      for (const auto number : part.nodes) {
        const auto& n = all.nodes[number];
        if (!shipments_.empty()) listed.insert({n.plant, n.batch, n.serial});
        json_object i(batches.next());
        i.text("batch", n.batch).some("serial", n.serial).text("plant", n.plant);
        i.text("material", n.material).text("quantity", n.arrived.to_string()).some("unit", n.unit);
        i.text("carried", n.carried.to_string())
            .flag("received", is_received(n))
            .flag("held", n.held);
      }
    }
    std::erase_if(shipments_, [&](const auto& s) { return !listed.contains(s.lot); });
    write_shipments(o, std::move(shipments_));
    {
      json_array ids(o.key("parked"));
      for (const auto* one : additions_.parked) append_json_string(one->exception, ids.next());
    }
    const auto direct = static_cast<std::size_t>(std::ranges::count_if(all.nodes, is_received));
    o.number("received", direct).number("made_of_it", all.nodes.size() - direct);
    auto gaps = actors::gaps_of(all, part);
    gaps.insert(gaps.end(), gaps_.begin(), gaps_.end());
    o.some("next", part.next).flag("complete", gaps.empty());
    json_array reasons(o.key("incomplete"));
    for (const auto& one : gaps) append_json_string(one, reasons.next());
  }

  core& g_;
  call_ptr call_;
  trace_options options_;
  std::string supplier_, supplier_lot_;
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

void get_recall(core& g, const call_ptr& c) {
  if (trim_blanks(c->target.get("supplier_lot")).empty())
    return c->fail(
        {"request.invalid", "a recall asks for a supplier_lot", {{"/supplier_lot", "required"}}});
  const auto options = trace_options_of(g, c->target);
  if (!options) return c->fail(options.error());
  const std::string only(c->target.get("plant"));
  if (unknown_plant(g, c, only)) return;
  const auto search = std::make_shared<recall>(g, c, *options);
  g.engine.plants(on_thread_of<std::vector<plant_status>>(c, [c, search, only](const auto& plants) {
    plants ? search->start(*plants, only) : c->fail(plants.error());
  }));
}

}  // namespace millrace::gateway
