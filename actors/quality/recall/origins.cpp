// Lists give the candidates. Those that their state alone decides are judged as they are read, and
// the others in portions, so that a large plant is never in memory at once.
#include "actors/quality/recall/origins.hpp"

#include "actors/common/discards.hpp"
#include "actors/quality/recall/record_reader.hpp"
#include "cluster/base/sha256.hpp"
#include "schemas/masterdata/supplier_generated.h"
#include "schemas/platform/plant_generated.h"
#include "schemas/spellings.hpp"
#include "schemas/text.hpp"

namespace millrace::actors::recall {
namespace {

using doubts::records;
using scopes::definition;
using scopes::verdict;

constexpr std::size_t judged_lots_max = 2'000, judged_orders_max = 200;
/// Each name costs several look-ups, so a longer list is compared with all lots or units instead.
constexpr std::size_t looked_up_names_max = 50;

std::vector<std::string> first_of(const std::set<std::string>& all, std::size_t count) {
  std::vector<std::string> out;
  for (const auto& one : all) {
    if (out.size() == count) break;
    out.push_back(one);
  }
  return out;
}

std::string string_of(const flatbuffers::String* text) { return flatbuffers::GetString(text); }

}  // namespace

origin_search::origin_search(const definition& given, std::vector<std::string> plants,
                             timestamp now)
    : given_(given), plants_(std::move(plants)), now_(now) {
  auto conditions = given;  // a longer list of names does not change what was signed for a lot
  conditions.batch = conditions.serial = conditions.supplier_lot = conditions.material = {};
  const auto packed = pack_table(conditions);
  digest_ = sha256_hex(std::string(packed.begin(), packed.end()));
  const auto supplier = given.supplier.size() == 1 ? given.supplier.front() : std::string();
  for (const auto& number : given.supplier_lot) {
    by_spelling_.emplace(number_spelling(number), receipts.size());
    receipts.push_back({supplier, number});
  }
}

bool origin_search::needs_all_reports() const {
  return !scopes::has_only(given_, {&definition::supplier_lot, &definition::supplier});
}

bool origin_search::advance(records& known, const std::vector<parked_flow>& reports) {
  const auto has_orders = [](const plant_search& site) { return !site.orders.empty(); };
  const auto has_lots = [](const plant_search& site) { return !site.lots.empty(); };
  if (phase_ == phase::plants) {
    list_candidates(known);
  } else if (const auto site = std::ranges::find_if(sites_, has_orders); site != sites_.end()) {
    add_outputs(known, *site);
  } else if (const auto next = std::ranges::find_if(sites_, has_lots); next != sites_.end()) {
    judge_lots(known, *next);
  } else if (phase_ == phase::lots) {
    judge_reports(known, reports);
  } else {
    check_names(known);
    return known.suffices();
  }
  return false;
}

void origin_search::list_candidates(records& known) {
  std::vector<const records::item*> masters;
  masters.reserve(plants_.size());
  for (const auto& site : plants_) masters.push_back(known.actor({site, "plant", site}));
  if (!known.suffices()) return;
  for (std::size_t i = 0; i < plants_.size(); ++i) {
    const auto master =
        masters[i] ? masters[i]->as<millrace::plant::StateT>() : millrace::plant::StateT();
    auto& site = sites_.emplace_back(plant_search{{given_, plants_[i], master.time_zone}});
    site.asked.is_local = plants_.size() == 1;
    for (const auto* all : {&site.asked.made, &site.asked.received})
      for (const auto& one : *all) {
        auto& first = periods.try_emplace(plants_[i], doubts::recalled_period{plants_[i], one.from})
                          .first->second;
        first.from = std::min(first.from, one.from);
      }
    site.asked.add_wrong_dates(master.wrong_times);
    if (given_.batch.empty() && !given_.serial.empty()) {
      list_units(known, site);
    } else if (given_.batch.empty() && !given_.supplier_lot.empty()) {
      list_receipts(known, site);
      if (!given_.expires.empty())  // for the parts with a date of their own
        for (const auto& list : scopes::searches_for(site.asked, master.dated, now_).lists)
          list_lots(known, site, list);
    } else {
      const auto plan = scopes::searches_for(site.asked, master.dated, now_);
      site.lots.insert(plan.lots.begin(), plan.lots.end());
      for (const auto& list : plan.lists) list_lots(known, site, list);
      for (const auto& list : plan.orders)
        if (plan.needs_outputs && list.field == "worked")
          known.visit({records::source::list, {plants_[i], "order", {}}, list.field, list.value},
                      [&site](const records::item& one) { site.orders.insert(one.key); });
    }
  }
  phase_ = phase::lots;
}

void origin_search::list_lots(records& known, plant_search& site, const scopes::search& list) {
  const bool state_decides = scopes::has_only(given_, {&definition::batch, &definition::material});
  known.visit({records::source::list, {site.asked.plant, "batch", {}}, list.field, list.value},
              [this, &site, state_decides](const records::item& one) {
                const auto& state = one.packed<millrace::batch::State>();
                const scopes::lot_evidence lot{one.key, string_of(state.erp_id()),
                                               string_of(state.material())};
                if (const auto period = periods.find(site.asked.plant);
                    state.opening_stock() && period != periods.end()) {
                  auto& first = period->second.opened_at;
                  const auto at = lot_past(state).arrived_at;
                  if (!first.given() || at < first) first = at;
                }
                if (state_decides)
                  take(site, lot, scopes::judge(site.asked, lot));
                else if (scopes::may_name(site.asked, lot.id, lot.erp_id, lot.material) ||
                         (!given_.expires.empty() &&
                          flatbuffers::VectorLength(state.other_expiries()) != 0))
                  site.lots.insert(lot.id);
              });
}

void origin_search::list_receipts(records& known, plant_search& site) {
  const address lots{site.asked.plant, "batch", {}};
  const bool looks_up = receipts.size() <= looked_up_names_max;
  for (const auto& number : given_.supplier_lot)
    for (const auto& spelling : looks_up ? spellings_of(number) : std::set<std::string>())
      known.visit({records::source::receipts, lots, {}, spelling},
                  [this, &site, spelling](const records::item& one) {
                    take_receipt(site, one.key, {{one.data.begin(), one.data.end()}, spelling, {}});
                  });
  if (looks_up) return;
  const auto take_rows = [this, &known, &site](const address& where, const char* table, auto read) {
    known.visit({records::source::rows, where, table}, [this, &site, where, read](const auto& row) {
      const auto [lot, supplier, number] = read(where.id, row);
      take_receipt(site, lot, {supplier, number, {}});
    });
  };
  known.visit({records::source::list, lots}, [this, &site, take_rows](const records::item& one) {
    const auto& state = one.packed<millrace::batch::State>();
    take_receipt(site, one.key, {string_of(state.supplier()), string_of(state.supplier_lot()), {}});
    if (string_of(state.sources()).empty()) return;
    take_rows({site.asked.plant, "batch", one.key}, "supplier_lots",
              [](const std::string& id, const records::item& row) {
                const auto& source = row.as<millrace::batch::SupplierLotRowT>();
                return std::tuple(id, source.supplier, source.supplier_lot);
              });
  });
  // Below feature level 3, only its supplier knew a lot's later receipts.
  const auto* master = known.actor({lots.plant, "plant", lots.plant});
  if (master != nullptr && master->as<millrace::plant::StateT>().indexed) return;
  known.visit({records::source::list, {lots.plant, "supplier", {}}},
              [&site, take_rows](const records::item& one) {
                take_rows({site.asked.plant, "supplier", one.key}, "receipts",
                          [](const std::string& id, const records::item& row) {
                            const auto& noted = row.as<millrace::supplier::ReceiptRowT>();
                            return std::tuple(noted.batch, id, noted.supplier_lot);
                          });
              });
}

void origin_search::take_receipt(plant_search& site, const std::string& lot,
                                 const scopes::receipt& from) {
  const std::string number(trim_blanks(from.supplier_lot));
  const scopes::receipt trimmed{from.supplier, number, {}};
  if (scopes::judge_source(site.asked, trimmed).is == verdict::in) {
    numbers_met_.insert(number);
    if (needs_all_reports())
      site.lots.insert(lot);
    else
      found.push_back({site.asked.plant, lot});
    return;
  }
  // If its first receipt named no supplier, a lot's state has that of a later one.
  if (scopes::has(given_.supplier_lot, number)) site.lots.insert(lot);
  const auto is_its_supplier = [&from](const std::string& name) {
    return may_be_same_name(name, from.supplier);
  };
  const bool is_spelling =
      given_.supplier.empty() || std::ranges::any_of(given_.supplier, is_its_supplier);
  for (auto [one, end] = by_spelling_.equal_range(number_spelling(number)); one != end; ++one)
    receipts[one->second].near.push_back(
        {{site.asked.plant, lot}, from.supplier, number, is_spelling});
}

/// A material knows the lot of each of its units.
void origin_search::list_units(records& known, plant_search& site) {
  const auto take_unit = [this, &site](const records::item& row) {
    if (scopes::has(given_.serial, row.key))
      site.lots.insert(row.as<millrace::material::SerialRowT>().batch);
  };
  const auto read_units = [this, &known, &site, take_unit](const std::string& material_id) {
    const address where{site.asked.plant, "material", material_id};
    if (given_.serial.size() > looked_up_names_max)
      return known.visit({records::source::rows, where, "serials"}, take_unit);
    for (const auto& unit : given_.serial)
      known.visit({records::source::row, where, "serials", unit}, take_unit);
  };
  for (const auto& id : given_.material)
    if (is_actor_id(id)) read_units(id);
  if (!given_.material.empty()) return;
  known.visit({records::source::list, {site.asked.plant, "material", {}}},
              [read_units](const records::item& one) { read_units(one.key); });
}

void origin_search::add_outputs(records& known, plant_search& site) {
  record_reader reader(known, site.asked, equipment_met_);
  const auto orders = first_of(site.orders, judged_orders_max);
  std::vector<std::string> outputs;
  for (const auto& id : orders)
    for (const auto& [lot, row] : reader.work_of_order(site.asked.plant, id))
      if (!row.work.empty()) outputs.push_back(lot);
  if (!known.suffices()) return;
  site.lots.insert(outputs.begin(), outputs.end());
  for (const auto& id : orders) site.orders.erase(id);
  if (!site.orders.empty()) known.clear();
}

void origin_search::judge_lots(records& known, plant_search& site) {
  record_reader reader(known, site.asked, equipment_met_);
  const auto lots = first_of(site.lots, judged_lots_max);
  std::vector<std::pair<scopes::lot_evidence, scopes::judgement>> judged;
  for (const auto& id : lots) {
    const auto* state = reader.lot({site.asked.plant, id});
    if (state == nullptr) continue;
    judged.emplace_back(scopes::lot_evidence{id, state->erp_id, state->material},
                        scopes::judge_lot(site.asked, reader, id, *state));
  }
  if (!known.suffices()) return;
  for (const auto& [lot, judgement] : judged) take(site, lot, judgement);
  for (const auto& id : lots) site.lots.erase(id);
  known.clear();
}

void origin_search::take(const plant_search& site, const scopes::lot_evidence& lot,
                         const scopes::judgement& judged) {
  const auto& plant_name = site.asked.plant;
  if (!given_.batch.empty() && scopes::may_name(site.asked, lot.id, lot.erp_id, lot.material))
    lots_met_.insert(
        {lot.id, plant_name + '/' + lot.id, given_.material.empty() ? "" : lot.erp_id});
  numbers_met_.insert(judged.supplier_lots.begin(), judged.supplier_lots.end());
  units_met_.insert(judged.named_units.begin(), judged.named_units.end());
  for (const auto& unit : judged.units) found.push_back({plant_name, lot.id, unit});
  if (judged.lot.is == verdict::in) found.push_back({plant_name, lot.id});
  if (judged.lot.is != verdict::undecided) return;
  doubts.push_back({.why = "lot_undecided",
                    .plant = plant_name,
                    .batch = lot.id,
                    .material = lot.material,
                    .subject = digest_ + std::string(judged.lot.because),
                    .lots = {{plant_name, lot.id}},
                    .words = {{"because", std::string(judged.lot.because)}}});
}

/// Goods exist even if their report is parked, and the report may name no lot yet.
void origin_search::judge_reports(records& known, const std::vector<parked_flow>& reports) {
  doubts::reasons open;
  for (const auto& flow : reports) {
    const auto site = std::ranges::find(sites_, flow.plant,
                                        [](const plant_search& one) { return one.asked.plant; });
    const bool is_output = flow.what == parked_flow::type::production;
    if (flow.exception.empty() || site == sites_.end() || site->asked.asks_receipts() ||
        !(is_output || (flow.what == parked_flow::type::confirmation && site->asked.asks_work())))
      continue;
    const auto* of = flow.order.empty() ? nullptr : known.actor({flow.plant, "order", flow.order});
    const auto order =
        of != nullptr ? of->as<millrace::order::StateT>() : millrace::order::StateT();
    const auto& product = flow.product.empty() ? order.material : flow.product;
    if ((!product.empty() && !scopes::allows(given_.material, product)) ||
        (!given_.batch.empty() && !scopes::may_name(site->asked, flow.output, {}, product)) ||
        (!given_.serial.empty() && given_.batch.empty()) ||
        scopes::judge_parked(site->asked, flow.work, flow.posting_date, order, flow.reported_at,
                             machines_in(known, flow.plant))
                .is == verdict::out)
      continue;
    auto& one = open.emplace_back(doubts::reason{.why = "report_undecided",
                                                 .plant = flow.plant,
                                                 .batch = flow.output,
                                                 .material = product,
                                                 .order = flow.order,
                                                 .subject = flow.exception});
    for (const auto& output : order.outputs)
      if (!output.removed && (flow.output.empty() || flow.output == output.batch))
        one.lots.push_back({flow.plant, output.batch});
  }
  for (const auto& site : sites_) judge_discarded_outputs(known, site.asked, open);
  if (!known.suffices()) return;
  doubts.insert(doubts.end(), open.begin(), open.end());
  look_for_equipment(known);
  phase_ = phase::names;
}

/// If its lot exists, or its order has posted the report since, the lot is judged instead.
void origin_search::judge_discarded_outputs(records& known, const scopes::scope& asked,
                                            doubts::reasons& out) const {
  if (asked.asks_receipts() || !given_.batch.empty() || !given_.serial.empty()) return;
  const address log{asked.plant, "discard_log", std::string(discards::log_id)};
  for (const auto& row : known.rows(log, "reports"))
    for (const auto& one : row.as<millrace::discard_log::ReportRowT>().entries) {
      millrace::batch::WorkT work;
      work.shows = millrace::batch::WorkEvidence::both;
      work.from = one.reported_at;
      work.until = one.reported_at.given()
                       ? scopes::instant_or_day(one.reported_at, asked.zone).until
                       : one.discarded_at;
      if (one.source != discards::source::output ||
          (!one.material.empty() && !scopes::allows(given_.material, one.material)) ||
          scopes::judge_work(asked, work).is == verdict::out ||
          (is_actor_id(one.batch) && known.actor({asked.plant, "batch", one.batch}) != nullptr) ||
          known.row({asked.plant, "order", one.subject}, "productions", one.report) != nullptr)
        continue;
      out.push_back({.why = "discarded_output",
                     .plant = asked.plant,
                     .material = one.material,
                     .order = one.subject,
                     .subject = one.report,
                     .quantity = one.quantity,
                     .unit = one.unit,
                     .words = {{"named", one.batch}}});
    }
}

/// A line that was idle in the period is no mistyped name. Only then are all orders read.
void origin_search::look_for_equipment(records& known) {
  const auto lacks_name = [this] {
    return !std::ranges::includes(equipment_met_, given_.equipment);
  };
  if (!lacks_name()) return;
  for (const auto& site : plants_)
    known.visit({records::source::list, {site, "order", {}}}, [this, &known, &site, lacks_name](
                                                                  const records::item& one) {
      for (const auto& operation : one.as<millrace::order::StateT>().operations)
        equipment_met_.insert(operation.work_center);
      if (!lacks_name()) return;
      const address where{site, "order", one.key};
      known.visit({records::source::rows, where, "confirmations"},
                  [this](const records::item& row) {
                    equipment_met_.insert(row.as<millrace::order::ConfirmationT>().equipment);
                  });
      known.visit({records::source::rows, where, "productions"}, [this](const records::item& row) {
        if (const auto& m = row.as<millrace::order::ProductionRowT>().movement)
          equipment_met_.insert(m->equipment);
      });
    });
}

void origin_search::check_names(records& known) {
  doubts::reasons unmatched;
  const auto check = [&](const char* field, const scopes::names& all, const auto& is_met,
                         const char* lacking) {
    for (const auto& name : all)
      if (!is_met(name))
        unmatched.push_back({.why = "name_unmatched",
                             .subject = field + (' ' + name),
                             .words = {{"lacking", lacking}}});
  };
  const auto is_in = [](const std::set<std::string>& met) {
    return [&met](const std::string& name) { return met.contains(name); };
  };
  const auto exists = [&](const char* kind) {
    return [&known, kind, this](const std::string& name) {
      std::size_t count = 0;
      for (const auto& site : plants_)
        if (is_actor_id(name) && known.actor({site, kind, name}) != nullptr) ++count;
      return count != 0;
    };
  };
  const auto has_delivered = [&](const std::string& name) {
    return !given_.supplier_lot.empty() || exists("supplier")(name);
  };
  check("batch", given_.batch, is_in(lots_met_),
        given_.material.empty() ? "no such lot" : "no such lot of these materials");
  check("serial", given_.serial, is_in(units_met_), "no such unit");
  check("material", given_.material, exists("material"), "no such material");
  check("contains", given_.contains, exists("material"), "no such material");
  check("supplier", given_.supplier, has_delivered, "no receipt from this supplier");
  check("equipment", given_.equipment, is_in(equipment_met_), "no report with this name");
  if (!known.suffices()) return;
  doubts.insert(doubts.end(), unmatched.begin(), unmatched.end());
  for (auto& one : receipts) {
    for (const auto& site : plants_) one.searched[site];
    if (numbers_met_.contains(one.supplier_lot)) continue;
    one.spellings = receipts.size() <= looked_up_names_max ? spellings_of(one.supplier_lot)
                                                           : std::set{one.supplier_lot};
  }
}

}  // namespace millrace::actors::recall
