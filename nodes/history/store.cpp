// An upload is stored in pages, and becomes an import with one further command. A crash before that
// leaves the history as it was.
#include "nodes/history/store.hpp"

#include <algorithm>

#include "actors/inventory/history/past.hpp"
#include "cluster/base/sha256.hpp"
#include "nodes/common/wall_clock.hpp"
#include "nodes/services/endpoints/next_readable_page.hpp"
#include "schemas/masterdata/material_kind.hpp"
#include "schemas/platform/plant_generated.h"

namespace millrace::past {
namespace {

using history_kind = actors::history_import;

constexpr std::size_t page_movements = 250, commands_at_once = 8, digest_digits = 24;
constexpr std::uint32_t pages_read_at_once = 20;
constexpr std::size_t columns_bytes_max = 32'000, unread_materials_max = 50, files_named_max = 50;

std::string digest_of(const upload& read) {
  sha256_stream hash;
  for (const auto& row : read.rows) hash.add(pack_table(stored_form(row)));
  for (const auto& one : read.customers) hash.add(pack_table(one.second));
  return sha256_hex(to_hex(hash.end()) + std::to_string(read.noted.count(remarks::level::unread)))
      .substr(0, digest_digits);
}

history_import::ImportT entry_of(const upload& read, const plant_picture& site) {
  history_import::ImportT out;
  auto choices = json_value::make_array();
  for (const auto& one : read.sheets) {
    if (out.files.size() < files_named_max && std::ranges::count(out.files, one.file) == 0)
      out.files.push_back(one.file);
    choices.push(choices_of(one));
  }
  if (auto text = choices.dump(); text.size() <= columns_bytes_max) out.columns = std::move(text);
  std::tie(out.first_at, out.last_at) = span_of(read.rows);
  out.movements = static_cast<std::uint32_t>(read.rows.size());
  out.digest = digest_of(read);
  out.unread = static_cast<std::uint32_t>(read.noted.count(remarks::level::unread));
  if (const auto& named = read.noted.unread_materials;
      !named.contains("") && named.size() <= unread_materials_max)
    out.unread_materials.assign(named.begin(), named.end());
  out.opened = site.reports_from.given();
  return out;
}

result<void> execute_all(endpoints::blocking_engine& engine, std::vector<request> batch) {
  const auto replies = engine.submit_all(std::move(batch));
  if (!replies) return replies.error();
  for (const auto& one : *replies)
    if (!one.code.empty()) return error{one.code, one.detail};
  return {};
}

}  // namespace

bool is_opened(const history_import::StateT& state, history_import::Status left_out) {
  return std::ranges::any_of(state.imports,
                             [&](const auto& one) { return one.opened && one.status != left_out; });
}

result<history_import::StateT> history_store::state() const {
  return engine_.state<history_import::StateT>(history_kind::in_plant(plant_));
}

result<movements> history_store::movements_without(const history_import::StateT& state,
                                                   history_import::Status left_out) const {
  movements out;
  std::size_t count = 0;
  for (const auto& one : state.imports) count += one.status == left_out ? 0 : one.movements;
  out.reserve(count);
  for (const auto& one : state.imports) {
    auto after = one.digest;
    for (auto left = one.status == left_out ? 0 : one.pages; left != 0;) {
      const auto rows = engine_.rows(history_kind::in_plant(plant_), "pages", after,
                                     std::min(left, pages_read_at_once));
      if (!rows) return rows.error();
      if (rows->empty() || !rows->back().key.starts_with(one.digest))
        return error{"node.not_ready", "The history has just changed. Repeat the request."};
      for (const auto& row : *rows)
        if (const auto* stored =
                flatbuffers::GetRoot<history_import::PageRow>(row.row.data())->movements())
          for (const auto* each : *stored)
            out.emplace_back(from_stored(*each, texts_)).source = one.number;
      left -= static_cast<std::uint32_t>(rows->size());
      after = rows->back().key;
    }
  }
  return out;
}

result<void> history_store::each_actor(const std::string& kind,
                                       const std::function<void(const actor_view&)>& visit) const {
  list_query query{plant_, kind, {}, {}, 1'000};
  do {
    const auto page = endpoints::next_readable_page(engine_, query);
    if (!page) return page.error();
    std::ranges::for_each(page->items, visit);
    query.after = page->next;
  } while (!query.after.empty());
  return {};
}

result<plant_picture> history_store::picture() const {
  const auto site = engine_.read({plant_, "plant", plant_});
  if (!site) return site.error();
  plant_picture out;
  out.id = plant_;
  out.zone = unpack_table<plant::StateT>(site->state).time_zone;
  out.now = gateway::wall_clock();
  auto read = each_actor("material", [&](const actor_view& v) {
    auto& state = out.materials[v.where.id] = unpack_table<material::StateT>(v.state);
    state.revisions.clear();
  });
  if (read)
    read = each_actor("batch", [&](const actor_view& v) {
      const auto state = unpack_table<batch::StateT>(v.state);
      auto& lot = out.lots[v.where.id] = {state.material, state.opening, {}, {}};
      if (!actors::has_only_history(state)) lot.reported_at = state.received_at;
      if (!state.past) return;
      lot.opening = state.past->opening;
      lot.carried = state.past->carried;
      lot.has_reports = state.consumed != state.past->consumed ||
                        state.shipped != state.past->shipped ||
                        state.issued != actors::past_totals(*state.past).issued;
    });
  if (!read) return read.error();
  return out;
}

result<void> history_store::store_pages(const upload& read, history_import::ImportT& entry) const {
  std::vector<request> batch;
  auto row = read.rows.begin();
  auto customer = read.customers.begin();
  for (bool more = true; more;) {
    history_import::StorePageT page;
    page.digest = entry.digest;
    page.page = entry.pages++;
    for (; row != read.rows.end() && page.movements.size() < page_movements; ++row)
      page.movements.push_back(stored_form(*row));
    for (; customer != read.customers.end() && page.customers.size() < page_movements; ++customer)
      page.customers.push_back(customer->second);
    batch.push_back(
        endpoints::service_request<history_kind::schema>(history_kind::in_plant(plant_), page));
    more = row != read.rows.end() || customer != read.customers.end();
    if (more && batch.size() < commands_at_once) continue;
    if (auto stored = execute_all(engine_, std::exchange(batch, {})); !stored) return stored;
  }
  return {};
}

result<std::uint32_t> history_store::add(const upload& read, const plant_picture& site,
                                         const history_import::StateT& state,
                                         const principal& by) const {
  std::vector<request> definitions;
  for (const auto& [id, define] : read.new_materials) {
    definitions.push_back(
        endpoints::service_request<material::schema>({plant_, "material", id}, define));
    // Only missing materials are defined, so the ERP's own definitions never change.
    definitions.back().from = {by.name, endpoints::system_bit(System::erp), by.on_behalf_of};
    definitions.back().system = System::erp;
    if (definitions.size() == page_movements || id == read.new_materials.rbegin()->first)
      if (const auto defined = execute_all(engine_, std::exchange(definitions, {})); !defined)
        return defined.error();
  }
  history_import::CommitT commit;
  commit.entry = std::make_unique<history_import::ImportT>(entry_of(read, site));
  if (read.rows.empty() || std::ranges::count(state.imports, commit.entry->digest,
                                              &history_import::ImportT::digest) != 0)
    return 0;
  if (const auto stored = store_pages(read, *commit.entry); !stored) return stored.error();
  commit.revision = state.revision;
  commit.replaces = read.replaces;
  auto command =
      endpoints::service_request<history_kind::schema>(history_kind::in_plant(plant_), commit);
  command.from = {by.name, command.from.systems, by.on_behalf_of};
  if (const auto done = engine_.execute(std::move(command)); !done) return done.error();
  return state.revision + 1;
}

}  // namespace millrace::past
